"""`splitbrain.toml`: how it is found and validated, and what its declarations do."""

import json
import re
import shutil
import tomllib
from pathlib import Path

import pytest

from splitbrain.audit.located_toml import parse
from splitbrain.audit.projects import Request, read_projects
from splitbrain.audit.settings_file import KEYS, read_settings
from splitbrain.errors import UsageError
from tests.support.output_schema import VALIDATOR
from tests.support.places import ROOT
from tests.support.systems import SYSTEMS, write
from tests.systems.etcd.deployments import pods

needs_helm = pytest.mark.skipif(not shutil.which("helm"), reason="helm is not installed")
SERVERS = " ".join(f"server.{n}=zk{n}:2888:3888;2181" for n in "123")
ALONE = "services:\n  zk: {image: 'zookeeper:3.9', volumes: ['zk:/data', 'log:/datalog']}\n"
ALONE += "volumes: {zk: {}, log: {}}\n"
PRIVATE = ALONE.replace("zookeeper:3.9", "corp.io/a/zookeeper:7")
UNSET = ALONE.replace("]}", "], environment: ['ZOO_CFG_EXTRA=forceSync=${SYNC}']}", 1)
BROKERS = "services:\n" + "".join(
    f"  k{n}: {{image: 'confluentinc/cp-kafka:7.5.0', environment: [KAFKA_BROKER_ID={n},"
    f" 'KAFKA_ZOOKEEPER_CONNECT=z:2181', 'KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://k{n}:9092', MORE]}}\n"
    for n in "123"
)
CHART = {
    "db/Chart.yaml": "apiVersion: v2\nname: db\nversion: 1.0.0\n",
    "db/values.yaml": "count: 1\nreplicas: 1\nimage: {tag: 6.8.23}\n",
    "db/templates/a.yaml": """apiVersion: apps/v1
kind: StatefulSet
metadata: {name: "{{ .Release.Name }}"}
spec:
  replicas: {{ .Values.count }}
  template:
    spec:
      containers:
      - {name: es, image: "elasticsearch:{{ .Values.image.tag }}"}
""",
    "a,b.yaml": "count: 2\n",
}


@pytest.fixture(autouse=True)
def here(tmp_path, monkeypatch):
    (tmp_path / "tree").mkdir()
    monkeypatch.chdir(tmp_path / "tree")


def project(settings, files=()):
    write(Path(), {"splitbrain.toml": settings, **dict(files)})


def rows(*names, **options):
    projects = read_projects(names or ["."], Request(SYSTEMS, **options))
    return [row for project in projects for row in project.rows]


def checked(*names, **options):
    return sorted(row.target.cluster.place.file for row in rows(*names, **options))


def ensemble(image="zookeeper:3.9", more=""):
    node = "  zk#: {image: '%s', environment: [ZOO_MY_ID=#, 'ZOO_SERVERS=%s'%s]}\n"
    return "services:\n" + "".join((node % (image, SERVERS, more)).replace("#", n) for n in "123")


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("\nexlude = []", r':2: exlude: unknown key \(did you mean "exclude"'),
        (
            '[[accepted]]\nguess = "files/sample"\nreason = "a"\n\n[[accepted]]\nreasn = 1',
            ":6: .*reason",
        ),
        (
            'compose = [\n  {files = ["a"]},\n  # file\n  {file = ["a"]},\n]',
            ':4: compose.file: .*"files"',
        ),
        ('paths = [\n  ".",\n  "absent",\n]', ":3: paths: 'absent' does not exist"),
        ('paths = "."', "expected an array"),
        ("paths = [\n", "not valid TOML"),
        ("version = 2", "upgrade splitbrain"),
        ('require = ["dataloss"]', '"data-loss"'),
        ("\n[set]\nackz = 1", ':3: set.ackz: unknown parameter .*"acks"'),
        ('set.acks = "some"', ":1: set.acks: .*some"),
        ("variables.TAG = 3.10", "expected a string"),
        ('images.a = "corp/b:1"', "not an image that splitbrain knows"),
        ('images.corp.io = "redis:7"', "quote a name"),
        ('accepted = [{guess = "files/sampel", reason = "a"}]', '"files/sample"'),
        ('accepted = [{finding = "storage/no-volume"}]', "reason: a value is required"),
        ('clusters = [{system = "kafak"}]', '"kafka"'),
        ('charts = [{path = "db", name = "--post-renderer=sh"}]', "lower-case letters"),
        ('charts = [{path = "db", command = "sh"}]', "unknown key"),
    ],
)
def test_a_mistake_is_reported_with_its_line(text, message):
    project(text, CHART | {"a": ""})
    with pytest.raises(UsageError, match=message):
        rows()


@pytest.mark.parametrize(
    "line",
    [
        "paths = [%s]",
        "compose = [{files = [%s]}]",
        "charts = [{path = %s}]",
        'charts = [{path = "db", values = [%s]}]',
        "clusters = [{file = %s}]",
    ],
)
@pytest.mark.parametrize("path", ["../out/a.yaml", "db/../../out", "ABSOLUTE", "link", "up/a.yaml"])
def test_no_path_leads_out_of_the_tree(tmp_path, line, path):
    outside = write(tmp_path / "out", {"a.yaml": ALONE, "Chart.yaml": ""})
    project(line % json.dumps(path.replace("ABSOLUTE", str(outside))), CHART)
    Path("link").symlink_to(outside / "a.yaml")
    Path("up").symlink_to("../out")
    with pytest.raises(UsageError, match=r"must be relative|leads out"):
        read_settings(Path("splitbrain.toml"), SYSTEMS)


@pytest.mark.parametrize("pattern", ["*/a.yaml", "../*", "/*"])
def test_no_pattern_leads_out_of_the_tree(tmp_path, pattern):
    Path("up").symlink_to(write(tmp_path / "out", {"a.yaml": ALONE}))
    project(f'paths = ["{pattern}"]')
    with pytest.raises(UsageError, match=r"splitbrain\.toml:1: paths"):
        rows()


def test_the_file_itself_is_no_link_out_of_the_tree(tmp_path):
    Path("splitbrain.toml").symlink_to(write(tmp_path, {"other.toml": ""}) / "other.toml")
    with pytest.raises(UsageError, match="outside its folder"):
        rows()


def test_lines_of_nested_tables():
    text = '[[a]]\nx = """\n[[a]]\n"""\n[[a]]\n[a.b]\nc.d = 1\n'
    first, second = parse("f", text)["a"].elements()
    assert [e.place.line for e in (first["x"], second, second["b"]["c"]["d"])] == [2, 5, 7]


def test_the_closest_file_applies_as_in_ruff(monkeypatch):
    files = {f"{folder}/compose.yml": ALONE for folder in ("a/old", "a/new", "b/old", "b/new")}
    files["a/pyproject.toml"] = '[tool.splitbrain]\nexclude = ["new"]\n'
    files["b/pyproject.toml"] = "[tool.ruff]\n"
    files["pyproject.toml"] = '[tool.splitbrain]\nexclude = ["*"]\n'
    project('exclude = ["old"]', files)
    assert checked() == ["a/old/compose.yml", "b/new/compose.yml"]
    assert checked("b/old") == ["b/old/compose.yml"]
    assert len(checked(isolated=True)) == 4
    monkeypatch.chdir("b")
    assert checked() == ["new/compose.yml"]


def test_paths_name_test_folders_and_the_rest_is_listed(command):
    project('paths = ["tests/*"]', {"tests/a/compose.yml": ALONE, "other/compose.yml": PRIVATE})
    assert command("audit") == 0
    assert "tests/a/compose.yml" in command.out
    assert "not searched (not among the paths of the settings file): other" in command.out


@pytest.mark.release
@pytest.mark.parametrize(
    ("line", "code"),
    [
        ("", 0),
        ('paths = ["a", "b"]', 10),
        ('paths = ["a", "empty"]', 10),
        ('compose = [{files = ["b/compose.yml"]}]', 10),
        ('charts = [{path = "db"}]', 10),
        ('clusters = [{cluster = "absent"}]', 10),
        ('images.absent = "redis:7"', 10),
        (
            'paths = ["."]\nexclude = ["db"]\naccepted = [{finding = "input/unknown", reason = "x"}]',
            0,
        ),
    ],
)
def test_a_declared_path_must_get_a_verdict(command, line, code):
    project(line, CHART | {"a/compose.yml": ALONE, "b/compose.yml": PRIVATE, "empty/a": ""})
    assert command("audit", "--fail-on", "violated") == code
    assert command("audit", "--fail-on", "never") == 0


@pytest.mark.parametrize(
    ("files", "value"),
    [
        ({"compose.yml": PRIVATE}, "zookeeper:3.9"),
        ({"compose.yml": UNSET}, "yes"),
        ({"compose.yml": ALONE.replace("zookeeper:3.9", "zookeeper:3.9', command: 'sh /x")}, ""),
    ],
)
def test_the_printed_line_resolves_a_missing_verdict(command, files, value):
    write(Path(), files | {"b/compose.yml": ALONE})
    assert command("audit") == 10
    lines = re.search(r"to resolve: .*?(?:add|toml): (.*?)(?:; if not|$)", command.out, re.M)
    project(re.sub(r"PUBLIC-IMAGE:VERSION|\.\.\.", value, lines[1]))
    assert command("audit") == 0
    assert ("uses declarations" in command.out) == bool(value)


def test_the_printed_exclusion_covers_the_kustomization(command):
    pod = "apiVersion: v1\nkind: Pod\nmetadata: {name: a}\n"
    pod += "spec: {containers: [{name: a, image: 'corp.io/a/zookeeper:7'}]}\n"
    files = {"a/pod.yaml": pod, "c/kustomization.yaml": "resources: [../a/pod.yaml]\n"}
    write(Path(), files | {"b/compose.yml": ALONE})
    assert command("audit") == 10
    project(re.search(r"exclude = .*", command.out)[0])
    assert command("audit") == 0


def test_declared_images_read_their_own_files_of_a_folder_from_their_workdir():
    service = "  %s: {image: corp/mq, volumes: ['./conf:/opt/mq/config'], command:"
    service += " ./kafka-server-start.sh ../config/%s.properties}\n"
    files = {"compose.yml": "services:\n" + "".join(service % (n, n) for n in "ab")}
    for index, name in enumerate("ab"):
        files[f"conf/{name}.properties"] = f"broker.id={index}\nzookeeper.connect=z:2181\n"
    entry = 'images."corp/mq" = {like = "apache/kafka:3.9.0"%s}'
    project(entry % "", files)
    assert all(row.problems for row in rows())
    project(entry % ', workdir = "/opt/mq/bin"')
    assert [(row.problems, len(row.target.cluster.nodes)) for row in rows()] == [((), 2)]


@pytest.mark.parametrize("form", ["json", "junit", "sarif", "markdown"])
def test_each_format_shows_a_declaration(command, form):
    project('images."corp.io/a/zookeeper" = "zookeeper:3.9"', {"compose.yml": PRIVATE})
    assert command("audit", "--format", form, "--out", "../out") == 0
    for text in (command.out, Path("../out/index.html").read_text()):
        assert "splitbrain.toml:1 declares that corp.io/a/zookeeper behaves like" in text
    VALIDATOR.validate(json.loads(Path("../out/audit.json").read_text()))


@pytest.mark.parametrize(("target", "read"), [("/opt/x/opensearch.yml", True), ("/x/a.yml", False)])
def test_the_settings_of_a_declared_image_are_read_or_reported(target, read):
    files = {
        "compose.yml": f"services:\n  a: {{image: corp/index, volumes: ['./a.yml:{target}']}}\n",
        "a.yml": "cluster.name: logs\ndiscovery.seed_hosts: [a]\nnode.roles: [cluster_manager]\n",
    }
    project('images."corp/index" = "opensearchproject/opensearch:2.19"', files)
    cluster, problems = rows()[0].target.cluster, str(rows()[0].problems)
    assert (cluster.name == "logs", "does not read" in problems) == (read, not read)


def test_a_declared_image_has_its_own_entry_point():
    service = "{image: corp/index, entrypoint: sh -c 'sleep 5; /entrypoint.sh opensearch'}"
    files = {"compose.yml": f"services:\n  a: {service}\n"}
    project('images."corp/index" = "opensearchproject/opensearch:2.19"', files)
    assert rows()[0].checks


def test_compose_files_are_merged_with_their_own_variables():
    more = "services:\n  zk1: {environment: ['ZOO_CFG_EXTRA=forceSync=${SYNC}']}\n"
    more += "".join(more.partition("\n")[2].replace("zk1", name) for name in ("zk2", "zk3"))
    entry = '[[compose]]\nfiles = ["a/base.yml", "b/more.yml"]\nvariables.SYNC = "%s"\n'
    project(entry % "yes" + entry % "no", {"a/base.yml": ensemble(), "b/more.yml": more})
    assert [row.checks[0].values["force_sync"] for row in rows()] == [True, False]


def test_facts_apply_to_their_clusters_and_show_their_line():
    files = {f"{name}/compose.yml": BROKERS.replace("MORE", "A=b") for name in "ab"}
    entry = '[[clusters]]\nfile = "b"\nset = {topic_replicas = 3}\nrequire = ["data-loss"]'
    project(f"set.acks = 1\n{entry}", files)
    first, second = rows()
    assert str(first.checks[0].spec.parameters["acks"].origin) == "splitbrain.toml:1 (declared)"
    assert [row.checks[0].values["nodes"] for row in (first, second)] == [1, 3]
    assert (first.target.require, second.target.require) == ((), ("data-loss",))
    assert rows(options=[("acks", "all")])[0].checks[0].values["acks"] == "all"


def test_a_fact_replaces_the_guess_about_it_and_no_other():
    brokers = BROKERS.replace("MORE]", "KAFKA_AUTO_CREATE_TOPICS_ENABLE=false], ports: ['1:1']")
    project("set.topic_replicas = 3", {"compose.yml": brokers})
    assert [guess.id for guess in rows()[0].target.cluster.guesses] == ["compose/shared-port"]


def test_a_fact_does_not_override_the_files():
    files = {"compose.yml": BROKERS.replace("MORE", "KAFKA_MIN_INSYNC_REPLICAS=1")}
    project("set.min.insync.replicas = 2", files)
    assert [problem.rule for problem in rows()[0].problems] == ["input/contradiction"]


def test_an_accepted_guess_becomes_a_declaration(command):
    files = {"compose.yml": UNSET, ".env.example": "SYNC=yes"}
    write(Path(), files)
    assert command("audit") == 20
    project(re.search(r"accepted = .*", command.out)[0].replace("...", "CI copies it"))
    assert command("audit", "-v") == 0
    assert "splitbrain.toml:1 declares that .env is a copy of .env.example (CI" in command.out
    Path(".env").write_text("SYNC=yes")
    assert command("audit") == 0
    assert "files/sample no longer occurs" in command.err


@pytest.mark.release
def test_only_the_accepted_error_of_the_named_file_is_accepted(command):
    unsafe = "discovery.zen.ping.unicast.hosts: a, b\ndiscovery.zen.minimum_master_nodes: 1\n"
    entry = 'accepted = [{finding = "%s", file = "a", reason = "a toy"}]'
    project(entry % "elasticsearch/minimum-too-low", {"a/x.yml": unsafe, "b/x.yml": unsafe})
    assert (command("audit", "b"), command("audit", "a")) == (12, 0)
    assert "accepted: a toy (splitbrain.toml:1)" in command.out
    project(entry % "storage/no-volume")
    assert command("audit", "a") == 12


def test_a_secret_variable_is_not_printed(command):
    files = {"compose.yml": ensemble(more=", 'ZOO_CFG_EXTRA=forceSync=${MY_PASSWORD}'")}
    project('variables.MY_PASSWORD = "hunter2-hunter2"', files)
    command("audit", "--list", "-v")
    assert "MY_PASSWORD" in command.out and "hunter2" not in command.out + command.err


@needs_helm
def test_each_release_is_a_cluster_of_its_own():
    releases = '{path = "db", values = ["a,b.yaml"]}, {path = "db", name = "big", set.count = 3}'
    project(f"charts = [{releases}]", CHART)
    found = [
        (c.name, c.size, c.place.file) for c in (r.target.cluster for r in rows(rendering=True))
    ]
    assert found == [("release-name", 2, "a,b.yaml"), ("big", 3, "db/Chart.yaml")]
    assert not rows()


@needs_helm
def test_values_and_set_go_to_helm_unless_a_cluster_takes_the_name(command):
    write(Path(), CHART)
    options = [("image.tag", "6.7.0"), ("minimum_master_nodes", "2")]
    (row,) = rows("db", rendering=True, values=[Path("a,b.yaml")], options=options)
    assert (row.target.cluster.size, row.target.cluster.version.text) == (2, "6.7.0")
    assert row.target.given == {"minimum_master_nodes": 2}
    assert command("audit", "db", "--render", "--set", "cuont=3") == 2
    assert command("audit", "db", "--values", "a,b.yaml") == 2


@needs_helm
@pytest.mark.parametrize(
    ("settings", "options", "nearest"),
    [
        ('charts = [{path = "db", set.cuont = 3}]', [], "count"),
        ("", ["--set", "image.tga=6.7.0"], "tag"),
    ],
)
def test_a_misspelt_helm_value_gets_no_verdict(command, settings, options, nearest):
    project(settings, CHART)
    assert command("audit", "--render", *options) == 10
    assert f'"{nearest}"?' in command.out and ".;" not in command.out


@needs_helm
def test_a_chart_may_pass_any_name_through():
    template = CHART["db/templates/a.yaml"] + "      nodeSelector: {{ toJson .Values.on }}\n"
    files = CHART | {"db/templates/a.yaml": template}
    project('charts = [{path = "db", set.on.disk = "ssd"}]', files)
    assert rows(rendering=True)


@pytest.mark.parametrize("options", [(), pytest.param(["--render"], marks=needs_helm)])
def test_a_missing_dependency_names_the_command(command, options):
    needs = "dependencies:\n- name: zookeeper\n  version: 1.0.0\n  repository: oci://a.invalid/b\n"
    write(Path(), CHART | {"db/Chart.yaml": CHART["db/Chart.yaml"] + needs})
    assert command("audit", *options) == 10
    assert "helm dependency update ./db" in command.out


def test_a_draft_changes_nothing_and_each_suggestion_is_valid(command):
    files = {"x [y/compose.yml": PRIVATE + "# ${TAG}", "x [y/compose.a.yml": ALONE}
    write(Path(), CHART | files)
    before = checked()
    assert command("init") == 0
    text = Path("splitbrain.toml").read_text()
    assert tomllib.loads(text) == {"version": 1} and checked() == before
    assert command("init") == 2 and Path("splitbrain.toml").read_text() == text
    project(re.sub(r"(?m)^# (?=\S+ = )", "", text).replace("PUBLIC-IMAGE:VERSION", "zookeeper:3.9"))
    settings = read_settings(Path("splitbrain.toml"), SYSTEMS)
    declared = settings.declarations
    assert [*declared.images] == ["corp.io/a/zookeeper"] and [*settings.variables] == ["TAG"]
    assert (declared.charts[0].folder, len(declared.compose[0].files)) == (Path("db"), 2)


CRD = "apiVersion: apiextensions.k8s.io/v1\nkind: CustomResourceDefinition\nspec:\n  names:\n"
STORE, SCRIPTS = pods(["/scripts/stop.sh"], "etcdctl member remove 1")["a.yaml"].split("---")


@pytest.mark.parametrize(
    ("files", "paths"),
    [
        (
            {
                "a/values.yaml": "esMajorVersion: 6\n",
                "crds/x.yaml": f"{CRD}    kind: Elasticsearch\n",
            },
            ["a/values.yaml"],
        ),
        ({"a/b/store.yaml": STORE, "a/c/scripts.yaml": SCRIPTS, "d/e.yaml": "kind: x"}, ["a"]),
    ],
)
def test_the_suggested_paths_give_the_rows_of_an_audit(command, files, paths):
    write(Path(), files)
    assert command("init") == 0
    text = Path("splitbrain.toml").read_text(encoding="utf-8")
    assert tomllib.loads(text.replace("# paths =", "paths ="))["paths"] == paths


def test_the_reference_has_every_key():
    page = (ROOT / "docs/reference/settings-file.md").read_text()
    assert not {key for keys in KEYS.values() for key in keys.split() if f"`{key}`" not in page}


def test_a_file_of_version_1_still_opens():
    stored = (ROOT / "tests/compatibility/settings/version-1.toml").read_text()
    project(stored, CHART | {"compose.yml": ""})
    assert {*tomllib.loads(stored)} <= {*KEYS[""].split()}
    settings = read_settings(Path("splitbrain.toml"), SYSTEMS)
    assert (len(settings.subjects), len(settings.accepted), len(settings.facts)) == (6, 2, 2)


def test_init_advises_an_audit_of_its_own_folder(command, tmp_path, monkeypatch):
    (tmp_path / "my deploy").mkdir()
    monkeypatch.chdir(tmp_path)
    assert command("init", "my deploy") == 0
    assert "run: splitbrain audit 'my deploy' --list" in command.out
