"""Files that only supply a deployment are reported in its row."""

import pytest

from splitbrain.audit.baseline import read_baseline, unread_files
from splitbrain.audit.checking import prepare_all
from tests.support.systems import inventory, judged, write

ALONE = "dataDir=/data\nclientPort=2181\ninitLimit=5\nsyncLimit=2\nforceSync=yes\n"
ENSEMBLE = ALONE + "".join(f"server.{n}=zk{n}:2888:3888\n" for n in (1, 2, 3))
TEMPLATE = ALONE + "{% for h in hosts %}\nserver.{{ loop.index }}={{ h }}:2888:3888\n{% endfor %}\n"
UNIT = "[Service]\nExecStart=/opt/zk/bin/zkServer.sh start-foreground {{ settings }}\n"
EDIT = "sed -i /^server/d $HOME/conf/zoo.cfg\n"
JOB = 'job "main" {\n  image = "zookeeper:3.8"\n}\n'
CONTAINER_UNIT = "[Service]\nExecStart=/usr/bin/docker run -v ${CONF}:/conf zookeeper\n"
HOSTS = "discovery.zen.ping.unicast.hosts"
DOCKERFILE = "FROM zookeeper:3.8.4\nCOPY zoo.cfg /conf/zoo.cfg\n"


def project(image):
    services = (f"  zk{n}: {{image: '{image}', environment: [ZOO_MY_ID={n}]}}\n" for n in (1, 2, 3))
    return "services:\n" + "".join(services)


def report(folder, files):
    """Return the rows, and the problems that belong to none."""
    found = inventory(write(folder, files))
    return prepare_all(found), found.found.problems


def named(folder, diagnostics):
    places = (place for d in diagnostics for place in (d.location, *d.related))
    return {place.file.removeprefix(f"{folder}/") for place in places}


@pytest.mark.parametrize(
    "files",
    [
        {"compose.yaml": project("example/zookeeper"), "patch/old.sh": EDIT},
        {"compose.yaml": project("example/zookeeper"), "conf/zoo.cfg.j2": TEMPLATE},
        {"compose.yaml": project("example/zookeeper"), "node/zoo.cfg": ALONE},
        {"roles/zk/templates/zoo.cfg.j2": TEMPLATE, "roles/zk/templates/zk.service.j2": UNIT},
        {"roles/zk/files/zoo.cfg": ALONE, "roles/zk/templates/zk.service.j2": UNIT},
        dict.fromkeys(["a.sh", "b.sh", "x/c.sh"], EDIT),
        {"compose.yaml": project("example/zookeeper") + "  web: {}\n"},
        {"job.nomad": JOB, "node/site.pp": "package { 'zookeeper': }\n"},
        {f"k{n}/zk.service": CONTAINER_UNIT for n in "12"},
    ],
)
def test_parts_without_a_verdict_are_listed_beside_at_most_one_row(tmp_path, files):
    rows, problems = report(tmp_path, files)
    assert len(rows) <= 1 and not any(row.checks for row in rows)
    assert named(tmp_path, [*problems, *(p for row in rows for p in row.problems)]) == set(files)


@pytest.mark.parametrize(
    "files",
    [
        {"dev/compose.yaml": project("example/zookeeper"), "prod/zoo.cfg.j2": TEMPLATE},
        {"compose.yaml": project("example/zookeeper"), "prod/zoo.cfg": ALONE},
        dict.fromkeys(["a/job.nomad", "b/job.nomad"], JOB),
        dict.fromkeys(["a/compose.yaml", "b/compose.yaml"], project("example/zookeeper")),
        {
            "compose.yaml": project("example/zookeeper"),
            "other/zoo.cfg": ENSEMBLE + "server.4=d:1:2\n",
        },
        {"compose.yaml": project("example/zookeeper") + " - [", "zoo.cfg": ENSEMBLE},
    ],
)
def test_other_deployments_and_malformed_files_stay_apart(tmp_path, files):
    rows, problems = report(tmp_path, files)
    assert len(rows) + len(problems) == 2


def test_settings_of_an_unread_launcher_are_checked_under_a_guess(tmp_path):
    files = {"files/zoo.cfg": ENSEMBLE, "templates/zk.service.j2": UNIT}
    (row,), problems = report(tmp_path, files)
    assert not problems and row.checks and row.target.cluster.guesses
    assert "templates/zk.service.j2" in named(tmp_path, row.warnings)
    assert judged(row).verdict == "undetermined"


def test_a_private_image_is_guessed_to_be_the_only_one_of_its_system(tmp_path):
    files = {
        "compose.yaml": project("registry.example/team/zookeeper"),
        "node/Dockerfile": DOCKERFILE,
        "node/zoo.cfg": ENSEMBLE.replace("=yes", "=no"),
        "app/Dockerfile": "FROM python\nENV ZOOKEEPER=zk1\nCMD python app.py\n",
    }
    (row,), problems = report(tmp_path, files)
    assert not problems and row.target.cluster.size == 3
    assert row.checks[0].values["force_sync"] is False
    assert "node/Dockerfile" in row.target.cluster.doubt


def test_a_guessed_image_does_not_make_a_cluster_disappear(tmp_path):
    files = {
        "compose.yaml": "services:\n  redis-cluster: {image: example/redis-cluster}\n",
        "cache/Dockerfile": "FROM redis:7\nCMD redis-server --appendonly yes\n",
    }
    (row,), _ = report(tmp_path, files)
    assert row.problems


def mounting(file):
    return project("zookeeper:3.8.4").replace("]}", f"], volumes: ['./{file}:/conf/zoo.cfg']}}")


DEPLOYED = {"compose.yaml": mounting("zoo.cfg"), "zoo.cfg": ENSEMBLE}


@pytest.mark.parametrize(
    ("files", "note"),
    [
        ({"image/zk/zoo.cfg": ALONE.replace("=5", "=9")}, "is no further cluster"),
        ({"image/zk/zoo.cfg": ENSEMBLE.replace("=yes", "=no")}, ""),
        ({"image/zk/zoo.cfg": ENSEMBLE.replace("=zk", "=other")}, ""),
        ({"image/prod/zoo.cfg": ENSEMBLE.replace("=5", "=9")}, ""),
        ({"image/standalone/zoo.cfg": ALONE.replace("=5", "=9")}, ""),
    ],
)
def test_only_a_file_that_a_cluster_covers_loses_its_row(tmp_path, files, note):
    rows, _ = report(tmp_path, DEPLOYED | files)
    assert len(rows) == (1 if note else 2)
    assert rows[0].target.cluster.size == 3 and not rows[0].target.cluster.guesses
    assert not note or f"{tmp_path}/image/zk/zoo.cfg {note}" in rows[0].target.cluster.notes


def test_a_script_that_edits_the_settings_of_a_cluster_puts_it_in_doubt(tmp_path):
    (row,), problems = report(tmp_path, DEPLOYED | {"scripts/patch.sh": EDIT})
    assert not problems and "patch.sh" in row.checks[0].target.cluster.doubt


def test_a_sample_stands_for_an_absent_mounted_file(tmp_path):
    files = {"compose.yaml": mounting("zoo.cfg"), "zoo.cfg.example": ENSEMBLE}
    (row,), _ = report(tmp_path, files)
    assert row.checks and row.target.cluster.size == 3
    assert "is a copy of" in row.target.cluster.doubt


def test_starts_with_other_variables_share_a_row_and_their_findings(tmp_path):
    node = "{image: 'redis:7', command: '--cluster-enabled yes --cluster-announce-ip ${IP}'}"
    files = {
        "compose.yaml": "services:\n" + "".join(f"  r{n}: {node}\n" for n in range(6)),
        "a.sh": "IP=10.0.0.1 docker compose up\n",
        "b.sh": "IP=127.0.0.1 docker compose up\n",
    }
    (row,), _ = report(tmp_path, files)
    assert "127.0.0.1" in str(row.checks[0].spec.diagnostics)


def test_a_sample_of_variables_counts_if_it_changes_a_value(tmp_path):
    files = {
        "compose.yaml": "services:\n  zk: {build: ., environment: ['SYNC=${SYNC}']}\n",
        "Dockerfile": "FROM zookeeper:3.8.4\nCOPY run.sh /\nCMD sh /run.sh\n",
        "run.sh": "echo dataDir=/data > /z.cfg\necho forceSync=${SYNC:-yes} >> /z.cfg\n"
        "zkServer.sh start-foreground /z.cfg\n",
        ".env.example": "SYNC=no\n",
    }
    (row,), _ = report(tmp_path, files)
    assert row.checks[0].values["force_sync"] is False and row.target.cluster.guesses


def test_a_template_is_named_in_the_row_of_the_files_made_from_it(tmp_path):
    files = {"zoo.cfg": ENSEMBLE, "role/templates/zoo.cfg": ENSEMBLE.replace("=5", "=9")}
    (row,), _ = report(tmp_path, files)
    assert row.target.cluster.notes == (
        f"{tmp_path}/role/templates/zoo.cfg describes the same cluster",
    )


def test_the_unrendered_templates_of_roles_share_a_row(tmp_path):
    service = "services:\n  zk#: {image: 'example/zookeeper:{{ version }}'}\n"
    files = {f"roles/zk/templates/compose-{n}.yml.j2": service.replace("#", n) for n in "12"}
    files["roles/other/templates/zoo.cfg.j2"] = TEMPLATE
    (row,), problems = report(tmp_path, files)
    assert len(problems) == 2 and named(tmp_path, row.problems) == set(files)


@pytest.mark.parametrize(
    ("name", "text", "title"),
    [
        ("hieradata/a.yaml", "zookeeper::servers: [a, b, c]\n", "ZooKeeper"),
        ("attributes/default.rb", "default['zookeeper']['servers'] = %w(a b c)\n", "ZooKeeper"),
        ("roles/a.json", '{"run_list": ["recipe[kafka::default]"]}', "Kafka"),
        ("pillar/a.sls", "etcd:\n  server:\n    members: [a, b, c]\n", "etcd"),
        ("run.py", 'Popen(["etcd", "--name", name,\n "--initial-cluster", peers])\n', "etcd"),
        ("main.go", 'exec.CommandContext(ctx, "consul", "agent", "-server")\n', "Consul"),
        ("fabfile.py", 'sudo("bin/zkServer.sh start")\n', "ZooKeeper"),
        ("cache.py", 'Popen(["redis-server", "--port", port])\n', ""),
        ("client.py", 'run(["etcdctl", "get", key]); run(etcd)\n', ""),
        ("old.py", '# sudo("bin/zkServer.sh start")\n', ""),
        ("test_run.py", 'sudo("bin/zkServer.sh start")\n', ""),
        ("hieradata/a.yaml", "app::kafka_hosts: [a, b]\n", ""),
    ],
)
def test_a_program_or_data_that_deploys_a_system_is_reported(tmp_path, name, text, title):
    rows, problems = report(tmp_path, {name: text})
    assert not rows and [title in problem.message for problem in problems] == [True] * bool(title)


@pytest.mark.parametrize(
    ("name", "text", "noted"),
    [
        ("templates/compose.yaml.tpl", mounting("zoo.cfg") + "__MORE__\n  a: [", True),
        ("templates/other.yaml.tpl", mounting("zoo.cfg") + "__MORE__\n  a: [", False),
        ("other/compose.yaml.tpl", mounting("zoo.cfg") + "__MORE__\n  a: [", False),
        ("current/zk/zk.service.j2", UNIT, False),
    ],
)
def test_the_template_of_a_checked_file_is_a_guess(tmp_path, name, text, noted):
    rows, problems = report(tmp_path, DEPLOYED | {name: text})
    assert len(rows) + len(problems) == (1 if noted else 2)
    assert (name in str(rows[0].target.cluster.guesses)) == noted


def test_a_file_of_a_cluster_with_another_name_keeps_its_row(tmp_path):
    quorum = "discovery.zen.minimum_master_nodes"
    node = f"{{image: 'elasticsearch:6.8.0', environment: [{quorum}=2, '{HOSTS}=e1,e2,e3']}}"
    files = {
        "compose.yaml": "services:\n" + "".join(f"  e{n}: {node}\n" for n in "123"),
        "vm/elasticsearch.yml": f"cluster.name: shop\n{quorum}: 2\n{HOSTS}: [lb]\n",
    }
    assert len(report(tmp_path, files)[0]) == 2


def test_a_baseline_still_accepts_an_unread_script_beside_a_cluster(tmp_path):
    entry = 'file = "scripts/patch.sh"\ncluster = ""\nverdict = "no verdict"\nreason = "unused"'
    files = DEPLOYED | {"scripts/patch.sh": EDIT, "known.toml": f"[[accepted]]\n{entry}"}
    found, baseline = inventory(write(tmp_path, files)), tmp_path / "known.toml"
    (row,) = prepare_all(found, accepted=unread_files(baseline, read_baseline(baseline)))
    assert not row.target.cluster.guesses
    assert named(tmp_path, found.found.problems) == {"scripts/patch.sh"}


def test_a_baseline_that_accepts_a_row_accepts_its_unread_parts(tmp_path, command):
    entry = 'file = "compose.yaml"\ncluster = ""\nverdict = "no verdict"\nreason = "private"'
    files = {"compose.yaml": project("example/zookeeper"), "conf/zoo.cfg.j2": TEMPLATE}
    write(tmp_path, files | {"known.toml": f"[[accepted]]\n{entry}"})
    assert command("audit", tmp_path, "--baseline", tmp_path / "known.toml") == 0
    assert "zoo.cfg.j2" in command.out


def test_the_dockerfile_beside_a_project_is_preferred(tmp_path):
    image = {"Dockerfile": DOCKERFILE, "zoo.cfg": ENSEMBLE}
    files = {f"{folder}/{name}": image[name] for folder in ("a/node", "b/node") for name in image}
    rows, _ = report(tmp_path, files | {"a/compose.yaml": project("example/zookeeper")})
    assert "a/node/Dockerfile" in rows[0].target.cluster.doubt


PRIVATE = {"compose.yaml": project("example/zookeeper")}
SENTINEL = "sentinel monitor main master 6379 2\n"
PRIVATE_SENTINEL = "services:\n  s: {image: example/redis, command: redis-sentinel /etc/s.conf}\n"
SENTINEL_IMAGE = "FROM redis:7\nCOPY sentinel.conf /\nCMD redis-sentinel /sentinel.conf\n"
CHART = {
    "chart/Chart.yaml": "apiVersion: v2\nname: zookeeper\nversion: 1.0.0\n",
    "chart/values.yaml": "image: {repository: example/zookeeper}\n",
}
MAY_BE_USED = "possibly the settings of"
UNREAD_PART = "an unread file in the project of"
#: The examples in `grouping/relations.py`, each with the relation of its last file.
LAYOUTS = {
    "single node": (PRIVATE | {"node/zoo.cfg": ALONE}, MAY_BE_USED),
    "template of a single node": ({"a/job.nomad": JOB, "b/templates/zoo.cfg": ALONE}, MAY_BE_USED),
    "template of another environment": (
        {"dev/job.nomad": JOB, "prod/templates/zoo.cfg": ALONE},
        "",
    ),
    "template beside a chart": (CHART | {"b/templates/zoo.cfg": ALONE}, ""),
    "image beside a chart": (CHART | {"b/zoo.cfg": ALONE, "b/Dockerfile": DOCKERFILE}, MAY_BE_USED),
    "absent settings": (
        {"compose.yaml": PRIVATE_SENTINEL, "a/sentinel.conf": SENTINEL},
        MAY_BE_USED,
    ),
    "image of a malformed project": (
        {
            "compose.yaml": PRIVATE_SENTINEL + " - [",
            "a/sentinel.conf": SENTINEL,
            "a/Dockerfile": SENTINEL_IMAGE,
        },
        MAY_BE_USED,
    ),
    "unit": ({"files/zoo.cfg": ENSEMBLE, "templates/zk.service.j2": UNIT}, "an unread launcher of"),
    "editing script": (DEPLOYED | {"scripts/patch.sh": EDIT}, "an unread script that may edit"),
    "restart script": (
        DEPLOYED | {"restart.sh": "zkServer.sh start /etc/other.cfg\n"},
        "an unread launcher beside",
    ),
    "unit of a checked project": (DEPLOYED | {"zk/zk.service.j2": UNIT}, UNREAD_PART),
    "two templates": ({"zoo.cfg.j2": TEMPLATE, "old/zoo.cfg.j2": TEMPLATE}, UNREAD_PART),
    "template of a private image": (PRIVATE | {"conf/zoo.cfg.j2": TEMPLATE}, UNREAD_PART),
    "two roles": (
        {"roles/a/templates/zk.service.j2": UNIT, "roles/b/templates/zoo.cfg.j2": TEMPLATE},
        UNREAD_PART,
    ),
}


@pytest.mark.parametrize(("files", "relation"), LAYOUTS.values(), ids=LAYOUTS)
def test_the_relation_that_takes_a_files_row(tmp_path, files, relation):
    found = inventory(write(tmp_path, files))
    prepare_all(found)
    merged = {d.location.file: d.message.partition(f" {tmp_path}")[0] for d in found.merged}
    assert merged == ({f"{tmp_path}/{list(files)[-1]}": relation} if relation else {})
