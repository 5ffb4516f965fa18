"""Which files an audit reads, and what it reports about those that it cannot."""

import io
import shutil
import subprocess
from pathlib import Path

import pytest

from splitbrain.configuration.discovery.walking import FolderWalk
from splitbrain.configuration.sources import MOST_BYTES
from tests.support.systems import audited, inventory, write

NODE = "discovery.zen.minimum_master_nodes: 2\n"
POD = """\
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: es}
spec:
  replicas: %s
  template:
    spec:
      containers:
        - name: es
          image: elasticsearch:6.8.23
"""
CHART = {
    "Chart.yaml": "apiVersion: v2\nname: search\nversion: 1.0.0\n",
    "values.yaml": "count: 3\n",
    "templates/a.yaml": POD % "{{ .Values.count }}",
}


def names(diagnostics):
    return sorted(Path(diagnostic.location.file).name for diagnostic in diagnostics)


@pytest.mark.skipif(not shutil.which("git"), reason="git is not installed")
@pytest.mark.parametrize("start", [".", "a"])
def test_ignored_files_are_those_that_git_ignores(start, tmp_path):
    folders = ("", "a/", "a/build/", "a/b/", "build/", "c/")
    write(tmp_path, {f"{folder}{name}.yml": "" for folder in folders for name in "xyz"})
    write(
        tmp_path,
        {".gitignore": "build/\n/x.yml\ny.*\nc/*\n!c/z.yml\n!\n", "a/.gitignore": "!/y.yml\nb/z*"},
    )
    subprocess.run(["git", "init", "-q"], cwd=tmp_path, check=True)
    subprocess.run(["git", "add", "-f", "a/build/x.yml", "y.yml"], cwd=tmp_path, check=True)
    listing = ["git", "ls-files", "--cached", "--others", "--exclude-per-directory=.gitignore"]
    root = tmp_path / start
    expected = subprocess.check_output(listing, cwd=root, text=True).split()
    assert {str(path.relative_to(root)) for path in FolderWalk(()).files(root)} == set(expected)


def test_an_ignored_file_is_read_if_another_refers_to_it(tmp_path):
    compose = "services:\n  a:\n    image: elasticsearch:${TAG}\n"
    (prepared,) = audited(
        write(tmp_path, {".gitignore": ".env", ".env": "TAG=6.8.1", "compose.yml": compose})
    )
    assert prepared.target.cluster.version.text == "6.8.1"


def test_exclude(tmp_path):
    write(tmp_path, {"a/elasticsearch.yml": NODE, "old/b/elasticsearch.yml": NODE})
    assert [len(audited(tmp_path, exclude=p)) for p in ([], ["old"], ["*.yml"])] == [2, 1, 0]


@pytest.mark.release
def test_an_unreadable_file_counts_only_if_it_looks_like_a_supported_system(tmp_path):
    outside = write(tmp_path, {"secret.yml": NODE}) / "secret.yml"
    files = {"a.yml": NODE, "node_modules/b.yml": NODE, "large.json": " " * (MOST_BYTES + 1)}
    folder = write(tmp_path / "here", files | {"Godeps/_workspace/c.yml": NODE})
    (folder / "image.cfg").write_bytes(b"\0\xff")
    (folder / "wide.yml").write_bytes(NODE.encode("utf-16"))
    (folder / "link.yml").symlink_to(outside)
    (folder / "elasticsearch.yml").symlink_to(outside)
    result = inventory(folder)
    assert [node.place.file for _, node in result.found.nodes] == [str(folder / "a.yml")]
    assert names(result.found.problems) == ["elasticsearch.yml", "wide.yml"]
    assert names(result.skipped) == ["image.cfg", "large.json", "link.yml"]


def test_an_oversized_workload_does_not_stop_the_others(tmp_path):
    huge, small = audited(write(tmp_path, {"a/es.yml": POD % 1_000_000_000, "b/es.yml": POD % 3}))
    assert huge.problems[0].location.line == 5 and small.checks


def test_a_chart_is_one_line_that_says_how_to_check_it(tmp_path):
    write(tmp_path / "search", CHART)
    write(tmp_path / "web", {"Chart.yaml": "name: web\n", "values.yaml": "kafka: {url: x}\n"})
    result = inventory(tmp_path)
    (problem,) = result.found.problems
    assert f"--render {tmp_path / 'search'}" in problem.fix and not result.found.nodes
    assert [*result.omitted] == [tmp_path / "web"]


@pytest.mark.skipif(not shutil.which("helm"), reason="helm is not installed")
def test_a_rendered_chart_is_checked(tmp_path):
    (prepared,) = audited(write(tmp_path, CHART), rendering=True)
    assert prepared.target.cluster.size == 3


@pytest.mark.parametrize(
    ("service", "reported"),
    [
        ("{image: 'zookeeper:3.9', command: sleep infinity}", False),
        ("{image: 'zookeeper:3.9', command: supervisord}", True),
        ("{image: '${IMAGE}'}", True),
        ("{image: me/zookeeper-cluster}", True),
        ("{image: 'zookeeper:3.9', volumes: ['./compose.yml:/docker-entrypoint.sh']}", True),
        ("{image: me/zookeeper-exporter}", False),
        ("{image: nginx}", False),
    ],
)
def test_a_container_that_may_run_a_server_gets_no_verdict(service, reported, tmp_path):
    found = audited(write(tmp_path, {"compose.yml": f"services:\n  zookeeper: {service}\n"}))
    assert [bool(prepared.problems) for prepared in found] == [True] * reported


def test_a_sample_is_skipped_only_beside_the_real_file(tmp_path):
    write(tmp_path, {"elasticsearch.yml.sample": NODE})
    assert len(audited(tmp_path)) == 1
    write(tmp_path, {"elasticsearch.yml": NODE})
    assert len(audited(tmp_path)) == 1
    assert names(inventory(tmp_path).skipped) == ["elasticsearch.yml.sample"]


def test_a_bare_image_and_a_systems_own_script_are_no_deployments(tmp_path):
    script = '#!/bin/sh\njava org.apache.zookeeper.server.quorum.QuorumPeerMain "$ZOOCFG"\n'
    write(tmp_path, {"Dockerfile": "FROM elasticsearch:6.8.5\n", "bin/zkServer.sh": script})
    assert audited(tmp_path) == []


def test_settings_that_only_an_unrecognised_image_mounts_are_checked(tmp_path):
    pod = (POD % 3).replace("elasticsearch:6.8.23", "private/search")
    pod += "          volumeMounts: [{name: c, mountPath: /conf}]\n"
    pod += "      volumes: [{name: c, configMap: {name: c}}]\n---\n"
    pod += (
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: c}\ndata:\n  elasticsearch.yml: |\n    "
    )
    (prepared,) = audited(write(tmp_path, {"es.yml": pod + NODE}))
    assert prepared.checks[0].values["minimum_master_nodes"] == 2


@pytest.mark.parametrize(
    ("line", "reported"),
    [
        ("docker run -d zookeeper:3.9", True),
        ("bin/zkServer.sh start", True),
        ("ping zookeeper", False),
    ],
)
def test_a_broken_script_is_reported_if_it_starts_a_server(line, reported, tmp_path):
    found = inventory(write(tmp_path, {"up.sh": f"#!/bin/sh\nif true; then\n{line}\n"})).found
    assert names(found.problems) == ["up.sh"] * reported


@pytest.mark.parametrize(
    ("file", "unknown"), [("config/elasticsearch.yml", True), ("ready", False)]
)
def test_a_hook_that_edits_the_settings_prevents_a_verdict(file, unknown, tmp_path):
    command = f"[sh, -c, 'echo x >> /usr/share/elasticsearch/{file}']"
    pod = POD % 3 + f"          lifecycle: {{postStart: {{exec: {{command: {command}}}}}}}\n"
    (prepared,) = audited(write(tmp_path, {"es.yml": pod}))
    assert [problem.location.line for problem in prepared.problems] == [11] * unknown


def test_a_settings_file_is_never_taken_for_a_start_script(tmp_path):
    text = "dataDir=/data\nclientPort=2181\ntickTime=2000\n"
    assert len(audited(write(tmp_path, {"zookeeper.properties": text}))) == 1


def test_services_share_the_image_that_one_of_them_builds(tmp_path):
    compose = "services:\n  a: {image: search, build: .}\n  b: {image: search}\n"
    write(tmp_path, {"compose.yml": compose, "Dockerfile": "FROM elasticsearch:6.8.23\n"})
    assert [node.workload.name for _, node in inventory(tmp_path).found.nodes] == ["a", "b"]


def test_a_script_with_a_start_command_and_optional_overrides(tmp_path):
    script = """#!/bin/bash
        if [ -a config.sh ]; then source config.sh; fi
        if [ "$1" == "start" ]; then
            for port in 1 2 3; do redis-server --port $port --cluster-enabled yes; done
            exit 0
        fi
        if [ "$1" == "stop" ]; then redis-cli shutdown; fi
    """
    (prepared,) = audited(write(tmp_path, {"cluster.sh": script}))
    assert (prepared.target.cluster.size, prepared.problems) == (3, ())


def test_an_invalid_compose_file_that_builds_a_server_is_reported(tmp_path):
    write(tmp_path, {"compose.yml": "services:\n  zookeeper:\n    build: .\n    build: .\n"})
    assert names(inventory(tmp_path).found.problems) == ["compose.yml"]


@pytest.mark.parametrize(("image", "count"), [("our_redis_exporter_image", 0), ("redis_image", 1)])
def test_a_template_that_runs_only_an_exporter_is_unrelated(tmp_path, image, count):
    text = f"services:\n  a:\n    image: {{{{ {image} }}}}:1\n"
    assert len(inventory(write(tmp_path, {"compose.yaml.j2": text})).found.problems) == count


@pytest.mark.parametrize(("limit", "expected_reads"), [(2, 0), (3, 5)])
def test_a_folder_beyond_the_file_limit_is_not_read(tmp_path, monkeypatch, limit, expected_reads):
    names = ["README.md", "a.yml", "b.yml", "b.py", "c/d.yml"]
    write(tmp_path, dict.fromkeys(names, "zookeeper"))
    read = set()
    real_open = io.open

    def counting_open(file, *arguments, **options):
        if Path(file).is_relative_to(tmp_path):
            read.add(Path(file))
        return real_open(file, *arguments, **options)

    monkeypatch.setattr("splitbrain.configuration.discovery.walking.MAX_FILES", limit)
    monkeypatch.setattr("io.open", counting_open)
    monkeypatch.setattr("builtins.open", counting_open)
    problems = inventory(tmp_path).found.problems
    assert len(read) == expected_reads
    assert ("more than 2 files" in str(problems)) == (limit == 2)
