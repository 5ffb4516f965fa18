"""Nothing in a tree hides a cluster: it is checked, or every report names the path."""

import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from splitbrain.configuration.discovery.walking import FolderWalk, manifest_entry
from tests.support.systems import audited, inventory, write

NODE = "discovery.zen.minimum_master_nodes: 1\n"
COMPOSE = "services:\n  a: {image: 'elasticsearch:6.8.23'}\n"
CHART = "apiVersion: v2\nname: web\nversion: 1.0.0\n"
needs_helm = pytest.mark.skipif(not shutil.which("helm"), reason="helm is not installed")


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    monkeypatch.chdir(write(tmp_path, {"tree/.keep": ""}) / "tree")


def checked(**options):
    return [prepared.target.cluster.place.file for prepared in audited(".", **options)]


@pytest.mark.parametrize(("name", "digest"), [("compose.yml", True), ("audit.json", False)])
def test_a_manifest_covers_only_unedited_reports(name, digest):
    write(Path(), {name: '{"services": {"a": {"image": "elasticsearch:6.8.23"}}}'})
    write(Path(), {".splitbrain-output": manifest_entry(Path(name)) if digest else f"0 {name}"})
    assert checked() == [name]


def test_the_reports_of_an_audit_are_named_and_not_read(command):
    write(Path(), {"compose.yml": COMPOSE})
    codes = [command("audit", ".", "--out", "out") for _ in range(2)]
    assert codes[0] == codes[1] and "(the reports of an earlier audit): out\n" in command.out


@pytest.mark.release
@pytest.mark.parametrize("rendering", [False, pytest.param(True, marks=needs_helm)])
@pytest.mark.parametrize("folder", ["", "db/", "charts/db/", "charts/sub/db/"])
def test_a_cluster_beside_a_chart_is_checked(folder, rendering):
    files = {"Chart.yaml": CHART, "charts/sub/Chart.yaml": CHART.replace("web", "sub")}
    write(Path(), files | {f"{folder}elasticsearch.yml": NODE})
    assert checked(rendering=rendering) == [f"{folder}elasticsearch.yml"]


def test_the_input_of_a_chart_is_named_and_not_checked_alone():
    files = {"Chart.yaml": CHART, "templates/a.yaml": '{{ .Files.Get "files/elasticsearch.yml" }}'}
    write(Path("web"), files | {"files/elasticsearch.yml": NODE, "ci/prod-values.yaml": NODE})
    result = inventory(".")
    assert not result.found.nodes
    assert {*map(str, result.omitted)} == {"web", "web/files", "web/ci/prod-values.yaml"}


@pytest.mark.parametrize(("value", "problems"), [("zookeeper:3.9.3", 1), ("zookeeper:2181", 0)])
def test_an_image_under_any_key_makes_a_chart_count(value, problems):
    write(Path(), {"Chart.yaml": CHART, "values.yaml": f"parts:\n  coordinator: {value}\n"})
    assert len(inventory(".").found.problems) == problems


@pytest.mark.release
@needs_helm
def test_a_chart_that_renders_no_cluster_is_named():
    write(Path("web"), {"Chart.yaml": CHART, "templates/a.yml": COMPOSE, ".helmignore": "a.yml"})
    assert [*inventory(".", rendering=True).omitted] == [Path("web")]


@pytest.mark.skipif(not shutil.which("git"), reason="git is not installed")
def test_a_linked_gitignore_has_no_effect_as_in_git():
    write(Path(), {"rules": "*.yml\n", "compose.yml": COMPOSE})
    Path(".gitignore").symlink_to("rules")
    subprocess.run(["git", "init", "-q"], check=True)
    listing = ["git", "ls-files", "--others", "--exclude-per-directory=.gitignore"]
    assert "compose.yml" in subprocess.run(listing, capture_output=True, text=True).stdout
    assert checked() == ["compose.yml"]


def test_each_path_that_is_not_searched_has_a_reason():
    hidden = ("vendor", "a/.history", "ignored", "app/target/classes", "../elsewhere")
    write(Path(), {f"{folder}/compose.yml": COMPOSE for folder in (*hidden, "excluded", ".git")})
    files = {".gitignore": "ignored/\n*.yaml\n*.o\n", "a.yaml": COMPOSE, "a.o": ""}
    write(Path(), files | {"app/src/main/resources/x": ""})
    Path("link").symlink_to("../elsewhere")
    walk = FolderWalk((), exclude=["excluded"])
    assert not [path for path in walk.files(Path()) if path.suffix]
    assert {*map(str, walk.omitted)} == {*hidden[:4], "link", "a.yaml", "excluded"}


@pytest.mark.release
@pytest.mark.parametrize("form", ["text", "json", "junit", "sarif", "markdown"])
def test_each_format_names_the_paths(form, command):
    write(Path(), {"vendor/compose.yml": COMPOSE})
    command("audit", ".", "--format", form, "--out", "../out")
    for text in (command.out, Path("../out/index.html").read_text()):
        assert "not searched" in text and "vendor" in text


def test_an_old_helm_is_named(tmp_path, monkeypatch):
    helm = f"#!{sys.executable}\nraise SystemExit('Error: unknown flag: --skip-schema-validation')"
    (write(tmp_path, {"bin/helm": helm}) / "bin/helm").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path / "bin"))
    write(Path(), {"Chart.yaml": CHART, "values.schema.json": "{}"})
    (problem,) = inventory(".", rendering=True).found.problems
    assert "Helm 3.16" in problem.fix
