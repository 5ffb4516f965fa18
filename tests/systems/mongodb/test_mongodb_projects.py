"""Projects whose servers and commands lie in different files, folders and languages."""

import re

import pytest

from tests.support.systems import audited, family, write
from tests.systems.mongodb.deployments import (
    ARBITER,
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

PSS, SERVERS = "1,1,1", {"compose.yaml": compose("mongo:4.4")}
ESCAPED = initiate(ARBITER).strip().replace('"', '\\"')
PYTHON = f"c = {config()}\n%sclient.admin.command('replSetInitiate', c)\n"


def server(name):
    return f"services: {{{name}: {{image: mongo, command: --replSet rs0, tmpfs: /data/db}}}}\n"


def values(folder, files, key="members"):
    """The value of each table of each cluster. A cluster without a verdict has no table."""
    return [[check.values.get(key) for check in p.checks] for p in audited(write(folder, files))]


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        ({"Makefile": f'init:\n\tmongosh --eval "{ESCAPED}"\n'}, [PSA]),
        ({"a.bat": f'REM rs.add("d")\nmongo --eval "{ESCAPED}"\n'}, [PSA]),
        ({"a.py": PYTHON % "c['members'][2]['arbiterOnly'] = True\n"}, [PSA]),
        ({"a.py": PYTHON % "c['members'].append(other)\n"}, []),
        ({"README.md": f"Use `rs.add()` or:\n```\n> {initiate()}> rs.add('d')\n```"}, [PSS]),
        ({"README.md": "1. rs.initiate()\n2. rs.add('b')\n3. rs.addArb('c')"}, [PSA]),
        ({"README.md": "rs.initiate()\nrs.add('b')\nrs.add('example')"}, []),
        ({"README.md": initiate(_id="other")}, []),
        ({"a.md": initiate(), "b.md": initiate(ARBITER)}, [PSS, PSA]),
        ({"README.md": initiate(), "init.js": initiate(ARBITER)}, [PSA]),
        ({"README.md": "rs.addArb('c')", "init.js": "rs.initiate(); rs.add('b')"}, [PSA]),
        ({"README.md": "rs.initiate()", "add.js": "rs.add('b'); rs.addArb('c')"}, [PSA]),
        ({"init.js": initiate(), "shrink.js": "rs.remove('c')"}, [PSS, "1,1"]),
        ({"init.js": initiate(), "add.sh": "mongosh --eval \"rs.add('$1')\""}, [PSS]),
        ({"init.js": initiate(), "more.js": "{% if x %} rs.addArb('d') {% endif %}"}, []),
        ({"init.js": initiate(_id="other")}, []),
        ({"init.js": "# Paste this:\n" + initiate()}, [PSS]),
        (
            {
                "Makefile": f'a:\n\tmongo --eval "{ESCAPED}"\nb:\n\tmongo --eval \'rs.remove("c")\'\n'
            },
            [PSA, "1,1"],
        ),
        ({"notes.js": "docker exec -it a mongo\n" + initiate()}, [PSS]),
        (
            {"a.md": f"x = {config()}\nrs.initiate(x)\nEdit x.members or call rs.reconfig(new)"},
            [PSS],
        ),
        (
            {"a.sh": "[ $1 ] && mongo --eval \"rs.initiate(); rs.add('$B'); rs.addArb('$C')\""},
            [PSA],
        ),
        (deployed(flags="--replSet rs0 --newOption ${X}"), [PSS]),
        (deployed(flags="${X} --replSet rs0"), []),
        ({"init.js.j2": initiate(_id="{{ name }}")}, [PSS]),
        ({"init.js": "try { rs.reconfig(rs.conf()) } catch (e) {" + initiate() + "}"}, [PSS]),
    ],
)
def test_commands_beside_three_servers(files, expected, tmp_path):
    assert values(tmp_path, SERVERS | files) == [expected]


def test_documentation_alone_is_no_cluster(tmp_path):
    assert values(tmp_path, {"README.md": initiate()}) == []


def test_a_runbook_does_not_configure_a_sibling_project(tmp_path):
    files = {"a/compose.yaml": compose(), "a/README.md": initiate(), "b/compose.yaml": compose()}
    assert values(tmp_path, files) == [[PSS], []]


def test_a_quoted_write_concern_may_be_optional(tmp_path):
    assert values(tmp_path, SERVERS | {"a.md": initiate() + MAJORITY}, "w") == [["majority", "1"]]


def test_quoted_commands_are_named_in_the_assumptions(tmp_path):
    write(tmp_path, deployed() | {"grow.ps1": "\nmongosh --eval 'rs.add(\"d\")'"})
    assert "grow.ps1:2 is not run" in str(audited(tmp_path)[0].checks[0].spec.assumptions)


@pytest.mark.parametrize("names", ["abc", "xxx"])
def test_one_compose_file_for_each_host(names, tmp_path):
    files = {f"host{n}/compose.yaml": server(name) for n, name in enumerate(names)}
    assert values(tmp_path, files | {"ops/db/init.js": initiate()}, "ephemeral") == [["all"]]


@pytest.mark.parametrize(
    ("files", "w"),
    [
        ({"install.sh": "apt-get install mongodb-org=4.4.6"}, "1"),
        ({"install.sh": "apt-get install mongodb-org=7.0.2"}, "majority"),
        ({"compose.yaml": compose("mongo", "--replSet rs0 --smallfiles")}, "1"),
        ({"compose.yaml": compose("mongo"), "a.sh": "docker exec -i a mongo < init.js"}, None),
        ({"mongod.conf": "replSet=rs0\nsmallfiles=true"}, "1"),
    ],
)
def test_the_version_of_a_package(files, w, tmp_path):
    assert values(tmp_path, files | {"init.js": initiate()}, "w") == [[w]]


def test_an_unset_variable_takes_the_scripts_default(tmp_path):
    script = initiate({"priority": 77}).replace("77", "process.env.PRIORITY || 2")
    files = {"compose.yaml": compose(healthcheck={"test": ["CMD", "mongosh", "--eval", script]})}
    assert values(tmp_path, files) == [["1,1,2"]]


def test_charts_and_operators(tmp_path):
    sharded = {"values.yaml": "shardsvr: {dataNode: {replicaCount: 2}, arbiter: {replicaCount: 1}}"}
    assert values(tmp_path / "a", sharded) == [["1"], ["2,1,arbiter"]]
    chart = {
        "values.yaml": "architecture: replicaset\nreplicaSetConfigurationSettings:"
        " {enabled: true, configuration: {catchUpTimeoutMillis: 0}}"
    }
    assert values(tmp_path / "b", chart, "ephemeral") == [["3"]]
    assert values(tmp_path / "b", chart, "catch_up") == [[False]]
    hidden = resource(PERCONA, "replsets: [{size: 3, hidden: {enabled: true, size: 1}}]")
    assert values(tmp_path / "c", hidden) == [["1,1,1,nonvoting"]]


LOCAL = initiate(members=[{"_id": n, "host": f"localhost:{n + 1}"} for n in range(3)])


@pytest.mark.parametrize(
    ("files", "problem"),
    [
        (deployed(LOCAL), "listed on loopback"),
        (deployed(initiate({"host": "c:27019"})), "listens on 27017"),
        (deployed(flags="--replSet rs0 --bind_ip localhost"), "only on loopback"),
        (deployed(entrypoint="mongod"), "without the image's entry point"),
        (deployed(flags="--replSet rs0 --auth"), "without a key file"),
        (deployed(flags="--replSet rs0 --auth --keyFile k --bind_ip localhost,a"), ""),
        ({"a.js": LOCAL, "mongod.conf": "replSet=rs0\nbind_ip=127.0.0.1"}, ""),
    ],
)
def test_unreachable_members(files, problem, tmp_path):
    ((check,),) = [p.checks for p in audited(write(tmp_path, files))]
    found = [d.message for d in check.spec.diagnostics if family(d) == "network/unreachable"]
    assert [problem in message for message in found] == [True] * bool(problem)


PLAYBOOK = """\
- hosts: all
  tasks:
    - copy: {dest: /etc/mongod.conf, content: "replSet=rs0"}
    - community.mongodb.mongodb_replicaset: {members: "{{ groups.all }}", arbiter_at_index: 2}
    - mongodb_shell: {eval: "c = rs.conf(); c.members[0].priority = 5; rs.reconfig(c)"}
"""


def test_ansible_modules(tmp_path):
    assert values(tmp_path, {"site.yml": PLAYBOOK, "hosts": "[db]\na\nb\nc\n"}) == [["2,1,arbiter"]]


def test_edits_of_the_packaged_file(tmp_path):
    script = (
        "apt-get install -y mongodb-org\n"
        "sed -i 's/#replication:/replication:\\n  replSetName: rs0/' /etc/mongod.conf\n"
    )
    (cluster,) = audited(write(tmp_path / "a", {"install.sh": script, "init.js": initiate()}))
    assert "only on loopback" in str(cluster.checks[0].spec.diagnostics)
    tasks = (
        "apt: {name: [mongodb-org]}\n"
        "    - lineinfile: {path: /etc/mongod.conf, line: 'replication.replSetName: rs0'}"
    )
    playbook = PLAYBOOK.replace('copy: {dest: /etc/mongod.conf, content: "replSet=rs0"}', tasks)
    (cluster,) = audited(write(tmp_path / "b", {"site.yml": playbook, "hosts": "[db]\na\nb\nc\n"}))
    assert cluster.checks and cluster.target.cluster.size == 3


def test_two_projects_in_one_folder_keep_their_runbooks(tmp_path):
    files = {"compose-one.yaml": compose(), "one.md": initiate()}
    for name, text in {"compose-two.yaml": compose(), "two.md": initiate(ARBITER)}.items():
        files[name] = re.sub(r"\b[abc]\b", r"other-\g<0>", text)
    assert values(tmp_path, files) == [[PSS], [PSA]]


def test_a_second_start_script_is_no_second_set(tmp_path):
    start = "for p in 1 2 3; do mongod --replSet rs0 --port $p --fork; done\n"
    files = {"start.sh": start, "setup.sh": f"{start}mongosh --eval '{LOCAL}'"}
    assert values(tmp_path, files) == [[PSS]]


@pytest.mark.parametrize(
    ("text", "members"),
    [
        ("replicaSet: {enabled: true, replicas: {secondary: 2, arbiter: 0}}", "2,1,1"),
        ("replicaSetName: rs0\npersistentVolume: {size: 1Gi}", PSS),
    ],
)
def test_retired_charts(text, members, tmp_path):
    assert values(tmp_path, {"mongodb.yaml": text}) == [[members]]
    assert values(tmp_path, {}, "w") == [["1"]]


def test_a_secondary_with_another_set_name(tmp_path):
    secondary = "secondary, MONGODB_INITIAL_PRIMARY_HOST=m0, MONGODB_REPLICA_SET_NAME=x"
    (cluster,) = audited(write(tmp_path, bitnami("primary", secondary)))
    assert "differs from the primary's" in cluster.problems[0].message
