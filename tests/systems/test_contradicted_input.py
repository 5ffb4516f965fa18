"""Neither "holds" nor a stated fact may contradict the input."""

import io
import json

import pytest

from splitbrain.configuration.rules.assumptions import denied_questions
from tests.support.systems import audited, judged, with_unread, write
from tests.systems.replies import real

LOOPBACK = """\
cluster.name: shop
discovery.seed_hosts: [10.0.1.1, 10.0.1.2, 10.0.1.3]
cluster.initial_master_nodes: [10.0.1.1, 10.0.1.2, 10.0.1.3]
"""
REACHABLE = f"{LOOPBACK}network.host: 0.0.0.0\n"
BROKER = "broker.id=1\nzookeeper.connect=z1,z2,z3\ndefault.replication.factor=3\nlog.dirs=/data\n"
OLD_FORMAT = f"{BROKER}log.message.format.version=0.10.2\ninter.broker.protocol.version="
ZOOKEEPER = "tickTime=2000\ninitLimit=10\nsyncLimit=5\ndataDir=/data\nclientPort=2181\n"
ENSEMBLE = ZOOKEEPER + "".join(f"server.{n}=z{n}:2888:3888\n" for n in (1, 2, 3))
UNSTARTED = """\
1a2b3c4d5e6f7a81, started, e1, http://10.0.1.1:2380, http://10.0.1.1:2379, false
9f8e7d6c5b4a3921, unstarted, , http://10.0.1.2:2380, , false
"""


def only_cluster(folder, files):
    (row,) = audited(*(write(folder, files) / name for name in files))
    return row


@pytest.mark.parametrize(
    ("name", "text", "denied"),
    [
        ("elasticsearch.yml", REACHABLE, set()),
        ("elasticsearch.yml", LOOPBACK, {"availability"}),
        ("elasticsearch.yml", f"{REACHABLE}cluster.blocks.read_only: true\n", {"availability"}),
        ("server.properties", f"{OLD_FORMAT}2.8\n", {"data-loss"}),
        ("server.properties", f"{OLD_FORMAT}3.0\n", set()),
        (
            "broker.conf",
            "brokerName=a\nbrokerRole=SYNC_MASTER\nbrokerPermission=4\n",
            {"availability"},
        ),
    ],
)
def test_a_warning_contradicts_only_its_own_column(tmp_path, name, text, denied):
    (check,) = only_cluster(tmp_path, {name: text}).checks
    assert {q for finding in check.spec.diagnostics for q in denied_questions(finding)} == denied


@pytest.mark.release
def test_a_contradicted_column_is_undetermined_until_the_warning_is_accepted(command, tmp_path):
    write(tmp_path, {"elasticsearch.yml": LOOPBACK})
    assert command("audit", tmp_path, "--jobs", 1) == 20
    assert "startup holds holds undetermined" in " ".join(command.out.split())
    entry = command.out.partition("splitbrain.toml: ")[2].splitlines()[0]
    write(tmp_path, {"splitbrain.toml": entry.replace("...", "a flag sets it")})
    assert command("audit", tmp_path, "--jobs", 1) == 0


@pytest.mark.parametrize("myid", ["myid", "conf/myid"])
def test_a_distributed_zookeeper_outside_its_list_does_not_start(tmp_path, myid):
    settings = f"{ZOOKEEPER}standaloneEnabled=false\ndynamicConfigFile=/data/conf/zoo.cfg.dynamic\n"
    files = {
        myid: "2\n",
        "conf/zoo.cfg": settings,
        "conf/zoo.cfg.dynamic": "server.1=z:2888:3888\n",
    }
    (row,) = audited(write(tmp_path, files))
    assert "myid 2 is not in the server list" in row.problems[0].message


def test_a_given_file_that_is_not_used_is_named(command, tmp_path):
    write(tmp_path, {"conf/zoo.cfg": ZOOKEEPER, "other/myid": "2\n", "README.md": "Notes\n"})
    assert command("audit", tmp_path, "--format", "json") == 0
    assert json.loads(command.out)["unused"] == [str(tmp_path / "other/myid")]


@pytest.mark.parametrize(
    "status", ["", "Failed to get the status of endpoint 10.0.1.2:2379 (refused)\n"]
)
def test_an_unstarted_etcd_member_is_one_missing_voter(tmp_path, status):
    (check,) = only_cluster(tmp_path, {"out.txt": UNSTARTED + status}).checks
    (outage,) = check.spec.health.errors
    assert "initial-cluster-state=existing" in outage.fix
    assert "1 of 2 voters" in check.spec.health.losses[0].message


def test_etcd_members_with_one_id_are_counted_once_each(tmp_path):
    row = "https://10.0.1.{}:2379, 8e9e05c52164694d, 3.5.6, 2.1 MB, true, false, 2, 41, 41, \n"
    cluster = only_cluster(tmp_path, {"out.txt": "".join(map(row.format, "123"))})
    assert "shows 3 leaders," in judged(cluster).answer


@pytest.mark.parametrize(("build", "pre_vote"), [("1.9.5", False), ("1.21.0+ent", True)])
def test_consul_members_gives_the_version(tmp_path, build, pre_vote):
    rows = (f"c{n}  10.0.1.{n}:8301  alive  server  {build}  2  dc1  <all>\n" for n in (1, 2, 3))
    text = "Node  Address  Status  Type  Build  Protocol  DC  Segment\n" + "".join(rows)
    (check,) = only_cluster(tmp_path, {"out.txt": text}).checks
    assert check.values["pre_vote"] == pre_vote
    assert "1.20" not in " ".join(check.spec.assumptions)


def test_a_zookeeper_reply_gives_the_version(tmp_path):
    reply = "Zookeeper version: 3.6.3--6401e4ad, built on 04/08/2021 16:35 GMT\nMode: follower\n"
    (check,) = only_cluster(tmp_path, {"zoo.cfg": ENSEMBLE, "srvr.txt": reply}).checks
    assert check.values["epoch_first"]


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("zoo.cfg", ENSEMBLE.replace("\n", "\r")),
        ("elasticsearch.yml", REACHABLE.replace("\n", "\r")),
    ],
)
def test_carriage_returns_are_read(tmp_path, name, text):
    (check,) = only_cluster(tmp_path, {name: text}).checks
    assert next(check.cases())["nodes"] == 3


@pytest.mark.parametrize(
    ("name", "text", "cause"),
    [
        ("sentinel.conf", "port 26379\rsentinel monitor shop 10.0.1.1 6379 2\r", "CR alone"),
        ("elasticsearch.yml", f"```yaml\n{REACHABLE}```\n", "code fence"),
        ("compose.yml", "```yaml\nservices:\n  z:\n    image: zookeeper\n```\n", "code fence"),
    ],
)
@pytest.mark.parametrize("is_named", [True, False])
def test_a_file_that_its_server_would_not_read_gets_the_cause(
    tmp_path, name, text, cause, is_named
):
    write(tmp_path, {name: text})
    rows, problems = with_unread(tmp_path / name if is_named else tmp_path)
    assert not rows
    assert cause in problems[0].message


@pytest.mark.parametrize("text", [REACHABLE, "services:\n  z:\n    image: zookeeper\n"])
def test_a_fence_amid_prose_is_named_as_the_cause(tmp_path, text):
    write(tmp_path, {"paste.txt": f"This is my file:\n\n```yaml\n{text}```\nThanks\n"})
    _, problems = with_unread(tmp_path / "paste.txt")
    assert "code fence" in problems[0].message


def test_fenced_yaml_is_read_from_standard_input(monkeypatch):
    paste = f"```yaml\n{REACHABLE}```\n".encode()
    monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(paste)))
    (row,) = audited("-")
    assert row.checks[0].values["nodes"] == 3


TRANSACTIONS = f"{BROKER}transaction.state.log.replication.factor=1\ninter.broker.protocol.version="


@pytest.mark.parametrize(
    ("name", "text", "word", "applies"),
    [
        ("server.properties", f"{TRANSACTIONS}0.10.2\n", "transactions", False),
        ("server.properties", f"{TRANSACTIONS}0.11.0\n", "transactions", True),
        ("server.properties", f"{BROKER}controller.quorum.fetch.timeout.ms=9\n", "pause", False),
        ("elasticsearch.yml", f"{REACHABLE}discovery.zen.fd.ping_timeout: 1s\n", "pause", False),
    ],
)
def test_no_warning_concerns_a_feature_that_the_release_lacks(tmp_path, name, text, word, applies):
    (check,) = only_cluster(tmp_path, {name: text}).checks
    assert any(word in finding.message for finding in check.spec.diagnostics) == applies


@pytest.mark.parametrize("start", ["$ redis-cli -h r2 info\n", f"# Server\nrun_id:{'a' * 40}\n"])
def test_a_redis_replica_that_replies_twice_is_counted_once(tmp_path, start):
    master = "# Replication\nrole:master\nconnected_slaves:1\n"
    replica = f"{start}# Replication\nrole:slave\nmaster_link_status:up\nconnected_slaves:0\n"
    row = only_cluster(tmp_path, {"out.txt": master + replica + replica})
    assert "1 master and 1 other instance," in row.problems[0].message


@pytest.mark.parametrize("name", ["sentinel-healthy", "cluster-slots-failed-shards"])
def test_a_repeated_reply_changes_no_count(tmp_path, name):
    once = only_cluster(tmp_path, {"out.txt": real(name)}).checks[0]
    twice = only_cluster(tmp_path, {"out.txt": f"{real(name)}\n" * 2}).checks[0]
    assert twice.values == once.values
    assert twice.spec.health.changes == once.spec.health.changes


def test_a_zookeeper_follower_that_replies_twice_hides_no_missing_server(tmp_path):
    reply = "$ echo srvr | nc {} 2181\nZookeeper version: 3.9.3\nMode: {}\n"
    text = reply.format("z1", "leader") + reply.format("z2", "follower") * 2
    (check,) = only_cluster(tmp_path, {"zoo.cfg": ENSEMBLE, "out.txt": text}).checks
    assert "2 of 3 voters" in check.spec.health.losses[0].message


def test_zookeeper_leaders_in_replies_to_different_words_may_be_one(tmp_path):
    files = {
        "zoo.cfg": ENSEMBLE,
        "srvr.txt": "Zookeeper version: 3.9.3\nMode: leader\n",
        "mntr.txt": "zk_version\t3.9.3\nzk_server_state\tleader\n",
    }
    (check,) = only_cluster(tmp_path, files).checks
    assert [doubt.rule for doubt in check.spec.health.doubts] == ["health/several-leaders"]


@pytest.mark.parametrize(
    ("replies", "rules"),
    [
        ("localhost=leader localhost=leader", ["health/several-leaders"]),
        ("z1=leader localhost=leader", ["health/several-leaders"]),
        ("z1=leader z2=leader", ["health/split-brain"]),
        ("z1=leader localhost=follower localhost=follower", ["health/member-down"]),
        ("z1=leader z2=follower localhost=follower", ["health/member-down"]),
        ("localhost=leader z2=follower z3=follower", []),
    ],
)
def test_zookeeper_replies_that_may_be_of_one_server_prove_nothing(tmp_path, replies, rules):
    reply = "$ echo srvr | nc {} 2181\nZookeeper version: 3.9.3\nMode: {}\n"
    text = "".join(reply.format(*pair.split("=")) for pair in replies.split())
    (check,) = only_cluster(tmp_path, {"zoo.cfg": ENSEMBLE, "out.txt": text}).checks
    findings = (*check.spec.health.errors, *check.spec.health.notices)
    assert [finding.rule for finding in findings if denied_questions(finding)] == rules


@pytest.mark.parametrize("order", [1, -1])
def test_a_redis_replica_is_counted_once_with_and_without_its_run_id(tmp_path, order):
    reply = "$ redis-cli -h r2 info{}\n# Replication\nrole:slave\nmaster_link_status:up\n"
    starts = [f"\n# Server\nrun_id:{'a' * 40}", " replication"][::order]
    text = "".join(f"{reply.format(start)}connected_slaves:0\n" for start in starts)
    assert "shows 1 instance," in only_cluster(tmp_path, {"out.txt": text}).problems[0].message


@pytest.mark.release
def test_an_etcd_member_with_two_urls_hides_no_missing_member(tmp_path):
    listed = "{0}2345678, started, e{0}, http://e{0}:2380, http://e{0}:2379, false\n"
    status = "{}:2379, {}2345678, 3.6.9, 20 kB, {}, false, 2, 9, 9, \n"
    rows = [("e1", 1, "true"), ("e2", 2, "false"), ("127.0.0.1", 2, "false")]
    text = "".join([*map(listed.format, "123"), *(status.format(*row) for row in rows)])
    (check,) = only_cluster(tmp_path, {"out.txt": text}).checks
    assert "2 of 3 voters" in check.spec.health.losses[0].message
