"""Nodes that commands and Dockerfiles tell of, and the variables of images that become settings."""

from pathlib import Path

import pytest

from splitbrain.configuration.cluster import Node
from tests.support.systems import inventory, write

MINIMUM = "discovery.zen.minimum_master_nodes"
HOSTS = "discovery.zen.ping.unicast.hosts"
ELASTIC = "docker.elastic.co/elasticsearch/elasticsearch"


def found_in(folder: Path, name: str, text: str) -> list[Node]:
    return [node for _, node in inventory(write(folder, {name: text}) / name).found.nodes]


def settings_of(found: list[Node], *names: str) -> list[tuple[str | None, ...]]:
    """These settings of each node, None where a node has none of that name."""
    documents = [node.document for node in found if node.document]
    return [
        tuple(one.settings[name].text if name in one.settings else None for name in names)
        for one in documents
    ]


def numbers(found: list[Node]) -> list[str | None]:
    """How many nodes each command starts; None where nobody knows."""
    return [one.workload.replicas.text if one.workload.replicas else None for one in found]


def test_each_docker_run_of_a_script_is_a_node(tmp_path):
    script = (
        "#!/bin/sh\nVERSION=6.8.23\n"
        "# docker run elasticsearch:1.7\n"
        f"sudo docker run -dit --rm --name es1 -p 9200:9200 -e {MINIMUM}=2 \\\n"
        f"  --env 'cluster.name=logs' {ELASTIC}:$VERSION && echo started\n"
        f"docker run --name=es2 -e{MINIMUM}=1 {ELASTIC}:${{VERSION}} -Ecluster.name=logs > out\n"
    )
    found = found_in(tmp_path, "run.sh", script)
    assert [node.workload.name for node in found] == ["es1", "es2"]
    assert [node.workload.place.line for node in found] == [4, 6]
    assert settings_of(found, MINIMUM, "cluster.name") == [("2", "logs"), ("1", "logs")]
    versions = [node.workload.version.text for node in found if node.workload.version]
    assert versions == ["6.8.23", "6.8.23"]


@pytest.mark.ci
@pytest.mark.parametrize(
    ("script", "expected"),
    [
        (f"docker run {ELASTIC}:6.8.23", ["1"]),
        (f"docker service create --name es --replicas 3 {ELASTIC}:6.8.23", ["1"] * 3),
        (f"for i in 1 2 3; do docker run --name es$i {ELASTIC}:6.8.23; done", ["1"] * 3),
        (f"while sleep 1\ndo\n  podman run {ELASTIC}:6.8.23\ndone", [None]),
        (f"for i in 1; do echo $i; done\ndocker run {ELASTIC}:6.8.23", ["1"]),
        (f"docker run --name $NAME {ELASTIC}:6.8.23", [None]),
        (f"docker run `# the first` \\\n  --name es `# and only` \\\n  {ELASTIC}:6.8.23", ["1"]),
    ],
)
def test_containers_are_counted_only_if_the_script_decides(tmp_path, script, expected):
    assert numbers(found_in(tmp_path, "run.sh", script)) == expected


def test_a_file_that_a_command_mounts_or_names_is_read(tmp_path):
    (tmp_path / "es.yml").write_text(f"{MINIMUM}: 2\n")
    (tmp_path / "names.env").write_text("cluster.name=logs\n")
    script = (
        "docker run -v $PWD/es.yml:/usr/share/elasticsearch/config/elasticsearch.yml"
        f" --env-file names.env {ELASTIC}:6.8.23"
    )
    found = found_in(tmp_path, "run.sh", script)
    assert settings_of(found, MINIMUM, "cluster.name") == [("2", "logs")]
    assert not found[0].unknown
    lost = found_in(tmp_path, "run.sh", script.replace("names.env", "none.env"))
    assert "run.sh:1: the content of this --env-file is unknown" in str(lost[0].unknown[0])


DOCKERFILE = f"""# syntax=docker/dockerfile:1
ARG TAG=6.8.22
FROM alpine:3 AS plugins
COPY elasticsearch.yml /usr/share/elasticsearch/config/
FROM {ELASTIC}:${{TAG}}
COPY --from=plugins /plugins /usr/share/elasticsearch/plugins
COPY --chown=1000 settings/ours.yml /usr/share/elasticsearch/config/elasticsearch.yml
ENV cluster.name=logs \\
    node.name="first"
CMD ["-Enode.master=true"]
"""


def build(folder: Path) -> None:
    (folder / "es/settings").mkdir(parents=True)
    (folder / "es/Dockerfile").write_text(DOCKERFILE)
    (folder / "es/settings/ours.yml").write_text(f"{MINIMUM}: 2\n")
    (folder / "es/elasticsearch.yml").write_text(f"{MINIMUM}: 9\n")


def test_a_dockerfile_gives_the_settings_but_not_the_cluster_size(tmp_path):
    build(tmp_path)
    found = found_in(tmp_path, "es/Dockerfile", DOCKERFILE)
    wanted = MINIMUM, "cluster.name", "node.name", "node.master"
    assert settings_of(found, *wanted) == [("2", "logs", "first", "true")]
    assert numbers(found) == [None]
    assert found[0].workload.version is not None
    assert found[0].workload.version.text == "6.8.22"


@pytest.mark.ci
def test_a_built_service_has_the_settings_of_its_dockerfile(tmp_path):
    build(tmp_path)
    compose = (
        "services:\n  es:\n    image: registry.example/ours\n"
        "    build: {context: es, args: {TAG: 5.6.16}}\n"
        "    environment: {cluster.name: others}\n"
    )
    found = found_in(tmp_path, "docker-compose.yml", compose)
    assert settings_of(found, MINIMUM, "cluster.name") == [("2", "others")]
    assert found[0].workload.version is not None
    assert found[0].workload.version.text == "5.6.16"
    assert numbers(found) == ["1"]


@pytest.mark.parametrize(
    ("variables", "expected"),
    [
        ("-e ELASTICSEARCH_CLUSTER_HOSTS=a,b,c,d", ("[a, b, c, d]", "3", None)),
        ("-e ELASTICSEARCH_CLUSTER_HOSTS='a b'", ("[a, b]", None, None)),
        (
            "-e ELASTICSEARCH_CLUSTER_HOSTS=a,b,c -e ELASTICSEARCH_MINIMUM_MASTER_NODES=1",
            ("[a, b, c]", "1", None),
        ),
        (
            "-e ELASTICSEARCH_IS_DEDICATED_NODE=yes -e ELASTICSEARCH_NODE_TYPE=data",
            (None, None, "[data]"),
        ),
        ("-e ELASTICSEARCH_NODE_TYPE=data", (None, None, None)),
    ],
)
def test_the_image_of_bitnami_makes_settings_of_its_variables(tmp_path, variables, expected):
    script = f"docker run -e ELASTICSEARCH_CLUSTER_NAME=x {variables} bitnami/elasticsearch:6.8.2"
    found = found_in(tmp_path, "run.sh", script)
    assert settings_of(found, HOSTS, MINIMUM, "node.roles") == [expected]


@pytest.mark.parametrize(("settings", "count"), [([f"{MINIMUM}=2", f"{HOSTS}=a"], 1), ([], 0)])
def test_several_settings_identify_the_server_in_an_unknown_image(tmp_path, settings, count):
    text = f"services:\n  a: {{image: example/finder, environment: {settings}}}\n"
    assert len(found_in(tmp_path, "compose.yml", text)) == count


BUILT = f"services:\n  es: {{build: ./es, environment: [{MINIMUM}=2, {HOSTS}=a]}}\n"


def test_a_build_finds_a_dockerfile_in_lower_case(tmp_path):
    write(tmp_path, {"es/dockerfile": f"FROM {ELASTIC}:6.8.0\n"})
    (node,) = found_in(tmp_path, "compose.yml", BUILT)
    assert node.workload.version.text == "6.8.0" and not node.unknown


def test_a_build_without_its_dockerfile_is_unknown(tmp_path):
    (node,) = found_in(tmp_path, "compose.yml", BUILT)
    assert "Dockerfile is not among the files" in str(node.unknown)
