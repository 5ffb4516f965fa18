"""The parameters that MongoDB's files give, without searching."""

import json
from textwrap import indent

import pytest

from tests.support.places import SHARED
from tests.support.systems import audited, configured, needs_corpus, write
from tests.systems.mongodb.deployments import (
    ARBITER,
    COMMUNITY,
    MAJORITY,
    PERCONA,
    PSA,
    bitnami,
    compose,
    config,
    deployed,
    initiate,
    resource,
)


def pods(containers):
    head = "apiVersion: apps/v1\nkind: StatefulSet\nmetadata: {name: db}\nspec:\n  replicas: 3\n"
    return {
        "db.yaml": f"{head}  template:\n    spec:\n     containers:\n{indent(containers, ' ' * 6)}\n"
    }


MONGOD = "- name: db\n  image: mongo:7\n  args: [--replSet, rs0]\n"
ADDS = "".join(
    f"docker exec a mongosh --eval '{js}'\n"
    for js in ("rs.initiate()", 'rs.add("b")', 'rs.addArb("c")')
)
CHART_POD = """\
- name: db
  image: bitnami/mongodb:8.0
  env:
  - {name: MONGODB_INITIAL_PRIMARY_HOST, value: db-0.db}
  - {name: K8S_SERVICE_NAME, value: db}
  command:
  - bash
  - -c
  - |
    . /opt/bitnami/scripts/mongodb-env.sh
    . /opt/bitnami/scripts/liblog.sh
    info "Looking for a primary"
    export MONGODB_REPLICA_SET_MODE=secondary
    if is_empty_value "$(mongosh --eval 'db.hello().primary')"; then
      export MONGODB_REPLICA_SET_MODE=primary
    fi
    exec /opt/bitnami/scripts/mongodb/entrypoint.sh /opt/bitnami/scripts/mongodb/run.sh
"""
READ = {
    "defaults": (deployed(), {"members": "1,1,1", "w": "majority", "j": True, "catch_up": True}),
    "4.4": (deployed(image="mongo:4.4"), {"w": "1", "j": False, "protocol_version": 1}),
    "3.0": (deployed(image="mongo:3.0"), {"protocol_version": 0}),
    "arbiter": (deployed(initiate(ARBITER)), {"members": PSA, "w": "1"}),
    "priority": (deployed(initiate({"priority": 0.5})), {"members": "2,2,1"}),
    "hidden": (deployed(initiate({"priority": 0, "hidden": True})), {"members": "1,1,0"}),
    "votes": (deployed(initiate({"priority": 0, "votes": 0})), {"members": "1,1,nonvoting"}),
    "delay": (
        deployed(initiate({"priority": 0, "secondaryDelaySecs": 9})),
        {"members": "1,1,delayed"},
    ),
    "indexes": (
        deployed(initiate({"priority": 0, "votes": 0, "buildIndexes": False})),
        {"members": "1,1,nonvoting-noindex"},
    ),
    "chaining": (deployed(initiate(settings={"chainingAllowed": False})), {"chaining": False}),
    **{
        f"arbiter-{tag}": (
            deployed(initiate(ARBITER), image=f"mongo:{tag}"),
            {"arbiter_veto": False},
        )
        for tag in ("3.2.11", "3.4.1")
    },
    "catch-up": (deployed(initiate(settings={"catchUpTimeoutMillis": 0})), {"catch_up": False}),
    "journal-default": (
        deployed(initiate(writeConcernMajorityJournalDefault=False)),
        {"j": False},
    ),
    "nojournal": (
        deployed(
            initiate(settings={"getLastErrorDefaults": {"w": "majority"}}),
            image="mongo:3.6",
            flags="--replSet rs0 --nojournal",
        ),
        {"w": "majority", "j": False},
    ),
    "config-server": (
        deployed(image="mongo:4.4", flags="--configsvr --replSet=rs0"),
        {"w": "majority"},
    ),
    "default-concern": (deployed(initiate(ARBITER) + MAJORITY), {"w": "majority"}),
    "uri": (
        deployed() | {"app.env": "URL=mongodb://u:p@a,b/x?w=1&journal=true"},
        {"w": "1", "j": True},
    ),
    "other-uri": (deployed() | {"app.env": "URL=mongodb://elsewhere/x?w=1"}, {"w": "majority"}),
    "restarted": (
        deployed(command="sh -c 'mongod --replSet rs0 & mongod --replSet rs0 --auth'"),
        {"nodes": 3},
    ),
    "host-folders": (
        {f"db{n}/mongod.conf": "replSet=rs0" for n in range(3)} | {"a.js": initiate()},
        {"nodes": 3},
    ),
    "published-port": (deployed() | {"app.env": "URL=mongodb://localhost:1/x?w=1"}, {"w": "1"}),
    "tmpfs": (deployed(tmpfs="/data/db"), {"ephemeral": "3"}),
    "dbpath": (deployed(tmpfs="/x", command="--replSet rs0 --dbpath /x"), {"ephemeral": "3"}),
    "in-memory": (deployed(flags="--replSet rs0 --storageEngine inMemory"), {"ephemeral": "all"}),
    "shared-host": ({"a.js": initiate({"host": "a:27018"})}, {"shared_hosts": "1,3"}),
    "reconfig": (
        deployed(initiate() + "use admin\nc = rs.conf(); c.members[1].priority++; rs.reconfig(c)"),
        {"members": "1,2,1"},
    ),
    "remove": ({"a.js": initiate() + "rs.remove('c:27017')"}, {"members": "1,1"}),
    "command": (
        {"a.js": f"db.adminCommand({{replSetInitiate: {config(ARBITER)}}})"},
        {"members": PSA},
    ),
    "heredoc": (
        {"a.sh": f"mongosh <<EOF\n{initiate(ARBITER | {'host': '$(hostname)'})}EOF\n"},
        {"members": PSA},
    ),
    "exec": ({"compose.yaml": compose("mongo:4.4"), "a.sh": ADDS}, {"members": PSA}),
    "exec-alone": ({"a.sh": ADDS}, {"members": PSA}),
    "health-check": (
        {"compose.yaml": compose(healthcheck={"test": ["CMD", "mongosh", "--eval", initiate()]})},
        {"nodes": 3},
    ),
    "ini-file": (
        deployed(command="-f /m.conf", volumes=["./m.conf:/m.conf"])
        | {"m.conf": "replSet = rs0 # x\nstorageEngine=inMemory"},
        {"ephemeral": "3"},
    ),
    "prompt": (
        {"out.txt": f"> rs.conf()\n{config(ARBITER, protocolVersion={'$numberLong': '1'})}\n> "},
        {"members": PSA, "protocol_version": 1},
    ),
    "old-output": ({"out.txt": config(ARBITER | {"slaveDelay": 0})}, {"protocol_version": 0}),
    "two-outputs": (
        {"a.txt": config({"arbiterOnly": False}), "b.txt": "{ defaultWriteConcern: { w: 1 } }"},
        {"w": "1"},
    ),
    "bitnami": (
        bitnami("primary", "secondary", "arbiter"),
        {"members": "2,1,arbiter", "w": "majority"},
    ),
    "bitnami-4": (
        bitnami("primary", "secondary", "hidden", tag="4.2"),
        {"members": "2,1,0", "w": "1"},
    ),
    "chart-pods": (pods(CHART_POD), {"members": "2,1,1", "ephemeral": "all"}),
    "chart": (
        {"values.yaml": "architecture: replicaset"},
        {"members": "2,1,arbiter", "w": "majority"},
    ),
    "subchart": (
        {
            "values.yaml": "mongodb: {architecture: replicaset, replicaCount: 3, "
            "arbiter: {enabled: false}, persistence: {enabled: false}}"
        },
        {"members": "2,1,1", "ephemeral": "all"},
    ),
    "sidecar": (
        pods(MONGOD + "- {name: s, image: cvallance/mongo-k8s-sidecar}"),
        {"members": "1,1,1"},
    ),
    "each-pod-initiates": (
        pods(
            MONGOD + "  lifecycle: {postStart: {exec: {command: [mongosh, --eval, rs.initiate()]}}}"
        ),
        {"nodes": 3, "initiated_separately": True},
    ),
    "community": (
        resource(COMMUNITY, "members: 2, arbiters: 1, version: 6.0.5"),
        {"members": PSA, "w": "1"},
    ),
    "community-votes": (
        resource(COMMUNITY, "members: 3, memberConfig: [{votes: 0, priority: '0'}]"),
        {"members": "nonvoting,1,1"},
    ),
    "percona": (
        resource(
            PERCONA, "replsets: [{size: 4, arbiter: {enabled: true}, volumeSpec: {emptyDir: {}}}]"
        ),
        {"members": "1,1," + PSA, "ephemeral": "1,2,3,4"},
    ),
    "percona-even": (
        resource(PERCONA, "unsafeFlags: {replsetSize: true}, replsets: [{size: 2}]"),
        {"members": "1,nonvoting"},
    ),
    "percona-override": (
        resource(PERCONA, "replsets: [{size: 3, replsetOverrides: {db-rs0-1: {priority: 3}}}]"),
        {"members": "1,2,1"},
    ),
    "percona-override-of-another-pod": (
        resource(PERCONA, "replsets: [{size: 3, replsetOverrides: {old-rs0-1: {priority: 3}}}]"),
        {"members": "1,1,1"},
    ),
    "read-concern-only": (
        deployed(
            initiate(ARBITER) + "db.adminCommand({setDefaultRWConcern: 1, defaultReadConcern: {}})"
        ),
        {"w": "1"},
    ),
    "output-before-script": (
        deployed(initiate(version=2)) | {"out.txt": config(ARBITER)},
        {"members": PSA},
    ),
}
REFUSED = {
    "of the image x/db": {
        "compose.yaml": "services: {a: {image: x/db, environment: [MONGODB_REPLICA_SET_MODE=arbiter]}}"
    },
    "rs.conf()": {"mongod.conf": "replication:\n  replSetName: rs0\n"},
    "init.js:2: MongoDB rejects": deployed("\n" + initiate({"hidden": True})),
    "non-voting": deployed(initiate({"votes": 0})),
    "did you mean arbiterOnly": deployed(initiate({"arbiter": True})),
    "same _id": deployed(initiate({"_id": 0})),
    "same host": {"a.js": initiate({"host": "a:27017"})},
    "localhost": deployed(initiate({"host": "localhost"})),
    "must be a number": deployed(initiate({"priority": "2"})),
    "priority of an arbiter": deployed(initiate(ARBITER | {"priority": 2})),
    "host must be a string": {"a.js": initiate({"host": 1})},
    "several votes": deployed(initiate({"votes": 2}), image="mongo:2.6"),
    "an arbiter must vote": deployed(initiate(ARBITER | {"votes": 0})),
    "tags must be strings": deployed(initiate({"tags": {"rack": 1}})),
    "electable member without a vote": deployed(initiate({"votes": 0}), image="mongo:3.0"),
    "which configuration rs.add() changes": deployed("rs.add('b')"),
    "rejects or changes this size": resource(PERCONA, "replsets: [{size: 4}]"),
    "called secondaryDelaySecs": deployed(initiate({"slaveDelay": 0})),
    "removed in 4.0": deployed(initiate(protocolVersion=0)),
    "needs version 1": deployed(initiate(version=2)),
    "1 to 50": deployed(initiate(members=[])),
    "at most 7": {"a.js": initiate() + "for (i = 0; i < 5; i++) rs.add('h' + i)"},
    "getLastErrorDefaults": deployed(initiate(settings={"getLastErrorDefaults": {"w": 2}})),
    "setDefaultRWConcern first": {"compose.yaml": compose(), "a.sh": ADDS},
    "without its journal": deployed(flags="--replSet rs0 --nojournal"),
    "without --replSet": deployed(command="--bind_ip_all"),
    "has no value": deployed(flags="--replSet"),
    "add only 2": deployed("rs.initiate(); rs.add('b')"),
    "whether this command runs": deployed(initiate() + "if (process.env.X) rs.addArb('d')"),
    "how many members": {
        "a.sh": "mongosh --eval 'rs.initiate()'\n"
        "for h in $(dig x); do mongosh --eval \"rs.add('$h')\"; done"
    },
    "priority is only known": deployed(initiate({"priority": 77}).replace("77", "other")),
    "tag set": deployed() | {"app.env": "URL=mongodb://a/?w=dc"},
    "0 servers have": bitnami("secondary", "secondary"),
    "externalNodes": resource(PERCONA, "replsets: [{size: 3, externalNodes: [{host: x}]}]"),
}


@pytest.mark.ci
@pytest.mark.parametrize("name", READ)
def test_parameters(name, tmp_path):
    files, expected = READ[name]
    (prepared,) = audited(write(tmp_path, files))
    assert not prepared.problems
    (check,) = prepared.checks
    assert {key: check.values.get(key) for key in expected} == expected


@pytest.mark.ci
@pytest.mark.parametrize("message", REFUSED)
def test_no_verdict(message, tmp_path):
    (prepared,) = audited(write(tmp_path, REFUSED[message]))
    assert message in str(prepared.problems[0])


@pytest.mark.parametrize(
    ("kind", "spec", "field"),
    [
        (PERCONA, "replsets: [{size: 3, replsetOverrides: {db-rs0-1: {votes: 0}}}]", "votes"),
        (COMMUNITY, "members: 3, memberConfig: [{}, {arbiterOnly: true}]", "arbiterOnly"),
    ],
)
def test_a_field_that_the_operator_lacks_is_named_and_not_applied(kind, spec, field, tmp_path):
    (prepared,) = audited(write(tmp_path, resource(kind, spec)))
    assert prepared.checks[0].values["members"] == "1,1,1"
    assert any(note.startswith(f"{field} at ") for note in prepared.target.cluster.notes)


def test_standalone_servers_and_clients_are_no_cluster(tmp_path):
    files = {
        "compose.yaml": compose(flags="--auth"),
        "mongod.conf": "net:\n  port: 1\n#replication:\n",
        "app.js": "connect('mongodb://x,y/?replicaSet=rs0') // rs.initiate()",
    }
    assert not audited(write(tmp_path, files))


def test_a_sharded_cluster_is_its_replica_sets(tmp_path):
    write(tmp_path, {"a.js": initiate(_id="cfg", configsvr=True) + initiate(ARBITER, _id="shard")})
    assert [p.checks[0].values["members"] for p in audited(tmp_path)] == ["1,1,1", PSA]
    assert [check.spec.name for check in configured("mongodb", tmp_path).checks] == ["cfg", "shard"]


@pytest.mark.ci
def test_sibling_projects_keep_their_own_scripts(tmp_path):
    for name, third in (("one", {}), ("two", ARBITER)):
        write(tmp_path / name, {"compose.yaml": compose(), "scripts/init.js": initiate(third)})
    assert [[c.values["members"] for c in p.checks] for p in audited(tmp_path)] == [
        ["1,1,1"],
        [PSA],
    ]


@pytest.mark.ci
@pytest.mark.parametrize("tag", ["3.0", "3.2", "3.2.12", "3.4.2", "8.0"])
def test_other_releases_have_no_flapping_arbiter(tag, tmp_path):
    (prepared,) = audited(write(tmp_path, deployed(initiate(ARBITER), image=f"mongo:{tag}")))
    assert "arbiter_veto" not in prepared.checks[0].values


def test_the_files_choose_the_model(tmp_path):
    (check,) = configured("mongodb", write(tmp_path, deployed(image="mongo:2.6"))).checks
    assert check.spec.model == "mongodb-pv0"


@pytest.mark.ci
def test_an_unknown_version_leaves_the_write_concern_open(tmp_path):
    (check,) = configured("mongodb", write(tmp_path, deployed(image="example/database:1"))).checks
    assert [case["w"] for case in check.cases()] == ["majority", "1"]


def printed_config(delay, third="arbiterOnly: true, priority: 0", version="1"):
    """`rs.conf()` as a shell prints it. `delay` is the field with the delay of the third member."""
    members = (
        f"{{_id: 0, host: 'a'}}, {{_id: 1, host: 'b'}}, {{_id: 2, host: 'c', {third}, {delay}}}"
    )
    return f"{{\n  _id: 'rs0',\n  protocolVersion: {version},\n  members: [{members}]\n}}\n"


def printed_status(*states):
    members = [
        {"_id": n, "name": f"m{n}:27017", "stateStr": state} for n, state in enumerate(states)
    ]
    for member in members:
        if member["stateStr"] != "ARBITER":
            member["optime"] = {"t": 1}
    return json.dumps({"set": "rs0", "myState": 1, "members": members}, indent=2)


HIDDEN = "arbiterOnly: false, hidden: true, priority: 0, votes: 0"
DELAYED = "1,1,delayed-nonvoting"
CANONICAL = {"arbiterOnly": False, "priority": {"$numberInt": "0"}}
SPLIT_LONG = {"low": 0, "high": 0, "unsigned": False}
PRINTED = {
    "mongo": (printed_config("slaveDelay: NumberLong(0)", version="NumberLong(1)"), PSA, "1"),
    "mongosh": (printed_config("secondaryDelaySecs: Long('0')", version="Long('1')"), PSA, "1"),
    "mongosh, delayed": (
        printed_config("secondaryDelaySecs: Long('600')", HIDDEN),
        DELAYED,
        "majority",
    ),
    "EJSON.stringify": (
        config(CANONICAL | {"secondaryDelaySecs": {"$numberLong": "0"}}, protocolVersion=1),
        "1,1,0",
        "majority",
    ),
    "JSON.stringify": (
        config({"arbiterOnly": False, "secondaryDelaySecs": SPLIT_LONG}, protocolVersion=1),
        "1,1,1",
        "majority",
    ),
    "JSON.stringify, delayed": (
        config(CANONICAL | {"secondaryDelaySecs": SPLIT_LONG | {"low": 600}}, protocolVersion=1),
        "1,1,delayed",
        "majority",
    ),
    "rs.status": (printed_status("PRIMARY", "SECONDARY", "ARBITER"), PSA, "1"),
    "rs.status, one down": (
        printed_status("PRIMARY", "(not reachable/healthy)", "ARBITER"),
        PSA,
        "1",
    ),
}


@pytest.mark.parametrize("name", PRINTED)
def test_each_output_format_of_the_shells_gives_the_members(name, tmp_path):
    text, members, w = PRINTED[name]
    (check,) = configured("mongodb", write(tmp_path, {"out.txt": text}) / "out.txt").checks
    assert (check.values["members"], check.values.get("w")) == (members, w)


def test_with_its_secondary_down_a_set_with_an_arbiter_tolerates_no_further_failure(tmp_path):
    write(tmp_path, {"out.txt": printed_status("PRIMARY", "(not reachable/healthy)", "ARBITER")})
    (check,) = configured("mongodb", tmp_path / "out.txt").checks
    assert not check.spec.health.outages
    assert check.spec.health.changes == {"nodes": 2, "members": "1,1", "w": "1"}


def test_the_old_shell_does_not_decide_the_default_write_concern(tmp_path):
    write(tmp_path, {"a.sh": f"mongo <<END\n{initiate()}END\n"})
    (check,) = configured("mongodb", tmp_path).checks
    assert {case["w"] for case in check.cases()} == {"majority", "1"}


@pytest.mark.ci
def test_an_import_tool_is_neither_a_member_nor_a_script(tmp_path):
    files = deployed()
    files["compose.yaml"] += "  seed: {image: 'mongo:8.0', command: mongoimport --host a x.json}\n"
    (prepared,) = audited(write(tmp_path, files))
    assert prepared.checks[0].values["members"] == "1,1,1" and not prepared.problems


@needs_corpus
@pytest.mark.parametrize(
    ("pattern", "members", "w"),
    [
        ("mongodb/01.js", "1,1,1", "majority"),  # one member, then two rs.add()
        ("mongodb/03.js", "2,1,arbiter", "1"),  # the arbiter lowers the default
        ("mongodb/05.sh", "3,2,1", None),  # the mongo shell exists before and after 5.0
        ("deployments/04-k8s-mongodb", "2,1,1", None),  # a custom image without a version
        ("deployments/05-compose-mongodb", "1,1,1", "1"),  # 3.4
        ("../probes/staging/outputs/mongodb-*/psa-rs-*", PSA, "1"),
        ("../probes/staging/outputs/mongodb-*/pss-rs-*.json", "1,1,1", "majority"),
        ("../probes/staging/outputs/mongodb-*/*-delayed.txt", "1,1,delayed-nonvoting", "majority"),
    ],
)
def test_real_files(pattern, members, w):
    found = [
        check.values
        for path in SHARED.glob(pattern)
        for check in configured("mongodb", path).checks
    ]
    assert {(values["members"], values.get("w")) for values in found} == {(members, w)}
