"""ZooKeeper's files: their meaning, and the settings that the server refuses."""

import re

import pytest

from splitbrain.errors import ConfigurationError
from tests.support.places import SHARED
from tests.support.systems import audited, configured, needs_corpus, write

BASE = "tickTime=2000\ninitLimit=10\nsyncLimit=5\ndataDir=/data\n"
THREE = "server.1=zk1:2888:3888\nserver.2=zk2:2888:3888\nserver.3=zk3:2888:3888\n"
WHOLE = BASE + THREE
FIVE = WHOLE + "server.4=zk4:2888:3888\nserver.5=zk5:2888:3888\n"
ACCEPTED = [
    (WHOLE, 3, 0),
    (WHOLE + "server.4=zk4:2888:3888:observer;2181\n", 3, 1),
    (BASE + "server.1=a:1:2\nserver.1=b:1:2\nserver.2 c:1:2\n", 2, 0),
    (BASE + "clientPort=2181\n", 1, 0),
    (BASE + "server.1=zk7:2888:3888\n", 1, 0),
    (WHOLE.replace("3888", "3888:participant;2181"), 3, 0),
    (WHOLE.replace("zk2:", "zk2:2888:3888|zk2b:") + "multiAddress.enabled=true\n", 3, 0),
    (WHOLE.replace("zk2", "[::1]"), 3, 0),
    (BASE + "server.1=a:1:2\nserver.2=b:1:2:observer\nstandaloneEnabled=false\n", 1, 1),
    (THREE, 3, 0),
    (WHOLE.replace("zk2", "${SECOND}"), 3, 0),
]
REFUSED = [
    (WHOLE.replace("3888", "3888 "), "white space"),
    (WHOLE + "group.1=1: 2:3\n", "white space"),
    (WHOLE + "clientPort=99999\n", "out of range"),
    (WHOLE + "maxSessionTimeout=100\n", "exceeds maxSessionTimeout"),
    (WHOLE + "quorum.auth.serverRequireSasl=true\n", "is on without"),
    (WHOLE.replace("3888\n", "3888 # ours\n"), "Move the comment"),
    (WHOLE + "clientPort=2181 # clients\n", "Move the comment"),
    (WHOLE.replace("=10", "=ten"), "initLimit has 'ten'"),
    (WHOLE.replace("=10", "=0"), "initLimit is not positive"),
    (WHOLE.replace("initLimit=10\n", ""), "initLimit is not set"),
    (WHOLE + "server.x=zk:1:2\n", "a numeric id"),
    (WHOLE.replace("zk2:2888:3888", "zk2:2888"), "HOST:PORT:ELECTIONPORT"),
    (WHOLE.replace("3888", "3888:leader"), "not participant or observer"),
    (WHOLE.replace("3888", "2888"), "same quorum and election port"),
    (WHOLE.replace("3888", "88888"), "invalid port"),
    (WHOLE.replace("3888", "3888;2182") + "clientPort=2181\n", "clientPort differs"),
    (BASE + "server.1=a:1:2\nserver.2=b:1:2:observer\n", "observers without a quorum"),
    (BASE + "standaloneEnabled=false\n", "no server is listed"),
    (WHOLE + "standaloneEnabled=no\n", "neither true nor false"),
    (WHOLE + "electionAlg=0\n", "electionAlg is not 3"),
    (BASE + "dynamicConfigFile=/conf/zoo.cfg.dynamic\n", "Add that file"),
    (WHOLE + "dynamicConfigFile=x\n", "together with dynamicConfigFile"),
    (WHOLE + "weight.1=2\n", "weights require groups"),
    (WHOLE + "group.1=1:2:4\n", "server 4, which has no vote"),
    (WHOLE + "group.1=1,2,3\n", "a list such as 1:2:3"),
    (WHOLE + "group.1=1:2\n", "server 3 is in no group"),
    (WHOLE + "group.1=1:2\ngroup.2=2:3\n", "already in a group"),
    (WHOLE + "server.4=${FOURTH}\n", "FOURTH"),
    (WHOLE + "server.4=zk4:1:2:${ROLE}\n", "ROLE"),
    (BASE + "server.1=a:1:2\nserver.2=b:1:2\noraclePath=/o\n", "not modelled"),
    (WHOLE + "forcesync=no\n", "did you mean forceSync?"),
    (WHOLE + "zookeeper.forceSync=no\n", "forceSync?"),
]


def read(folder, *texts):
    files = {f"zk{number}/zoo.cfg": text for number, text in enumerate(texts, 1)}
    write(folder, files)
    (check,) = configured("zab", *(folder / name for name in files)).checks
    return check


@pytest.mark.parametrize(("text", "voters", "observers"), ACCEPTED)
def test_listed_servers_are_counted(tmp_path, text, voters, observers):
    check = read(tmp_path, text)
    assert (check.values["nodes"], check.values["observers"]) == (voters, observers)
    assert bool(check.spec.single) == (voters == 1)


@pytest.mark.ci
@pytest.mark.parametrize(("text", "message"), REFUSED)
def test_invalid_or_unknown_lines_are_located(tmp_path, text, message):
    with pytest.raises(ConfigurationError, match=rf"zoo\.cfg:\d+: .*{re.escape(message)}"):
        read(tmp_path, text)


@pytest.mark.ci
@pytest.mark.parametrize(
    ("value", "on"), [("no", False), ("no ", False), ("false", True), ("NO", True)]
)
def test_only_the_word_no_disables_fsync(tmp_path, value, on):
    check = read(tmp_path, f"{BASE}forceSync={value}\n")
    assert (check.values["force_sync"], bool(check.spec.single)) == (on, on)


@pytest.mark.ci
@pytest.mark.parametrize(
    ("texts", "parameter", "value"),
    [
        ([WHOLE, WHOLE + "forceSync=no\n", WHOLE], "synced", "1,3"),
        ([BASE, WHOLE, WHOLE], "server_lists", "1/1:2:3/1:2:3"),
        (
            [WHOLE, WHOLE, WHOLE + "group.1=1:2:3\nweight.3=3\n"],
            "server_lists",
            "1:2:3/1:2:3/1:2:3@3=3",
        ),
        ([WHOLE, WHOLE, FIVE], "server_lists", "1:2:3/1:2:3" + "/1:2:3:4:5" * 3),
        ([WHOLE, WHOLE + "group.7=3:2:1\n", WHOLE], "server_lists", None),
        ([WHOLE.replace("server.3", "server.9") + "group.1=1:2:9\nweight.9=2\n"], "weights", "3=2"),
        ([WHOLE.replace("zk2:2888:3888", "zk1:2889:3889")], "shared_hosts", "1,2"),
    ],
)
def test_each_server_keeps_its_own_settings(tmp_path, texts, parameter, value):
    assert read(tmp_path, *texts).values.get(parameter) == value
    (cluster,) = audited(tmp_path)
    assert cluster.checks[0].values.get(parameter) == value


def test_hosts_must_agree_except_for_a_servers_own(tmp_path):
    assert read(tmp_path, WHOLE, WHOLE.replace("zk2", "0.0.0.0")).spec.hosts == (
        "zk1",
        "zk2",
        "zk3",
    )
    with pytest.raises(ConfigurationError, match=r"server\.2 has a different host"):
        read(tmp_path, WHOLE, WHOLE.replace("zk2", "zk9"))


def test_different_lists_need_to_be_attributable(tmp_path):
    write(tmp_path, {"a.cfg": WHOLE, "b.cfg": FIVE})
    with pytest.raises(ConfigurationError, match=r"b\.cfg:5 has server\.4, server\.5"):
        configured("zab", tmp_path / "a.cfg", tmp_path / "b.cfg")


@pytest.mark.parametrize(
    ("files", "text", "parameter", "value"),
    [
        ({"zk1/data/myid": "1\n", "zk2/data/myid": "1\n"}, WHOLE, "myids", "1,1,3"),
        ({"zk1/java.env": 'JVMFLAGS="-Dzookeeper.forceSync=no"\n'}, WHOLE, "force_sync", False),
        ({"zk1/java.env": "# JVMFLAGS=-Dzookeeper.forceSync=no\n"}, WHOLE, "force_sync", True),
        (
            {"zk1/list": THREE, "zk2/list": THREE},
            BASE + "dynamicConfigFile=/conf/list\n",
            "nodes",
            3,
        ),
    ],
)
def test_files_beside_the_configuration_apply(tmp_path, files, text, parameter, value):
    assert read(write(tmp_path, files), text, text).values[parameter] == value


@pytest.mark.parametrize(
    ("text", "message"),
    [
        (WHOLE + "server.4=zk4:2888:3888\n", "4 voters tolerate no more failures than 3"),
        (WHOLE + "server.4=zk4:2888:3888:observer\n", "observers are in no quorum: server.4"),
        (WHOLE + "server.4=zk1:2889:3889\n", "2 of 4 voters run on the host zk1"),
        (WHOLE + "group.1=1:2:3\nweight.2=3\n", "server.2 (zk2) is a quorum alone"),
        (WHOLE + "group.1=1:2:3\nweight.2=2\n", "server.2 (zk2) is in every quorum"),
        (WHOLE + "syncEnabled=1\n", "neither true nor false"),
        (WHOLE.replace("zk2:", "zk2:2888:3888|zk2b:"), "multiAddress"),
        (WHOLE.replace("dataDir=/data\n", ""), "dataDir is not set"),
    ],
)
def test_warnings(tmp_path, text, message):
    assert message in "\n".join(map(str, read(tmp_path, text).spec.diagnostics))


@pytest.mark.parametrize(("myid", "rules"), [("1", []), ("2", ["zookeeper/standalone"])])
def test_a_numbered_server_without_a_list(tmp_path, myid, rules):
    check = read(write(tmp_path, {"zk1/myid": myid}), BASE)
    assert [warning.rule for warning in check.spec.diagnostics] == rules


def test_conf_output_does_not_show_force_sync(tmp_path):
    head = "clientPort=2181\ndataDir=/data/version-2\nserverId=2\nelectionPort=3888\npeerType=0\n"
    (cluster,) = audited(write(tmp_path, {"conf.txt": f"{head}membership: \n{THREE}version=1\n"}))
    parameters = cluster.checks[0].spec.parameters
    assert (parameters["nodes"].value, parameters["force_sync"].origin.kind) == (3, "assumed")
    with pytest.raises(ConfigurationError, match="does not list its servers"):
        read(tmp_path, head)


@pytest.mark.ci
def test_a_server_that_lists_itself_by_the_wildcard_address_is_a_voter(tmp_path):
    write(tmp_path, {"zoo.cfg": WHOLE.replace("zk2", "0.0.0.0")})
    assert configured("zab", tmp_path / "zoo.cfg").checks[0].values["nodes"] == 3


@needs_corpus
def test_public_files():
    folder = SHARED / "zookeeper"
    for name, nodes in (("01.cfg", 3), ("05.cfg", 1)):
        assert configured("zab", folder / name).checks[0].values["nodes"] == nodes
    for name, message in (("03.cfg", "Move the comment"), ("07.sh", "observers without a quorum")):
        with pytest.raises(ConfigurationError, match=message):
            configured("zab", folder / name)
