"""Which nodes form a cluster, in folders as people keep them."""

from pathlib import Path

import pytest

from tests.support.systems import audited, with_unread, write

IMAGE = "docker.elastic.co/elasticsearch/elasticsearch:6.8.23"


def settings(name: str = "", cluster: str = "", hosts: str = "", minimum: int = 2) -> str:
    told = {"node.name": name, "cluster.name": cluster, "discovery.zen.ping.unicast.hosts": hosts}
    lines = [f"{key}: {value}" for key, value in told.items() if value]
    return "\n".join([*lines, f"discovery.zen.minimum_master_nodes: {minimum}\n"])


def compose(*services: str, **told: str) -> str:
    """A compose file with these services, and the same variables for each."""
    lines = ["services:"]
    for name in services:
        lines += [
            f"  {name}:",
            f"    image: {IMAGE}",
            "    environment:",
            f"      node.name: {name}",
        ]
        lines += [f"      {key.replace('__', '.')}: {value}" for key, value in told.items()]
    return "\n".join(lines) + "\n"


A, B = settings("a", "logs"), settings("b", "logs")
ALONE = {"discovery__type": "single-node"}


def listing(hosts: str) -> dict[str, str]:
    return {"discovery__zen__ping__unicast__hosts": hosts}


BOTH = compose("a", "b", **listing("a,b"))
#: Files, and the names or locations of the nodes of each cluster in them.
FOLDERS = {
    "files of one cluster side by side": ({"a.yml": A, "b.yml": B}, ["a.yml b.yml"]),
    "a folder for each node": (
        {"a/elasticsearch.yml": A, "b/elasticsearch.yml": B},
        ["a/elasticsearch.yml b/elasticsearch.yml"],
    ),
    "variants of one node's file": (
        {"dev/elasticsearch.yml": A, "prod/elasticsearch.yml": A},
        ["dev/elasticsearch.yml", "prod/elasticsearch.yml"],
    ),
    "variants for every node": (
        {"dev/elasticsearch.yml": settings("", "logs"), "prod/elasticsearch.yml": settings("", "logs")},
        ["dev/elasticsearch.yml", "prod/elasticsearch.yml"],
    ),
    "other names of clusters": (
        {"a.yml": A, "b.yml": settings("b", "metrics")},
        ["a.yml", "b.yml"],
    ),
    "files that list each other": (
        {"a.yml": settings("a", hosts="a, b"), "b.yml": settings("b", hosts="a, b")},
        ["a.yml b.yml"],
    ),
    "a file that lists a name which another has": (
        {"dev.yml": compose("es"), "prod.yml": settings(hosts="es, es-2")},
        ["dev.yml", "prod.yml"],
    ),
    "nodes of one service each that join nobody": (
        {"compose.yml": compose("a", "b", **ALONE)},
        ["compose.yml", "compose.yml"],
    ),
    "a deep folder for each host": (
        {"a/etc/es/es.yml": A, "b/etc/es/es.yml": B},
        ["a/etc/es/es.yml b/etc/es/es.yml"],
    ),
    "two sites with the same hosts": (
        {"x/a/es.yml": A, "x/b/es.yml": B, "y/a/es.yml": A, "y/b/es.yml": B},
        ["x/a/es.yml x/b/es.yml", "y/a/es.yml y/b/es.yml"],
    ),
    "a profile that leaves the cluster alone": (
        {"compose.yml": BOTH + "  ui: {image: nginx, profiles: [ui]}\n"},
        ["compose.yml"],
    ),
    "variants of a compose file": (
        {"dev.yml": BOTH, "prod.yml": BOTH},
        ["dev.yml", "prod.yml"],
    ),
    "a compose file on each machine": (
        {
            "one/compose.yml": compose("a", **listing("b")),
            "two/compose.yml": compose("b", **listing("a")),
        },
        ["one/compose.yml two/compose.yml"],
    ),
}  # fmt: skip


@pytest.mark.release
@pytest.mark.parametrize("name", FOLDERS)
def test_nodes_are_grouped_into_clusters(name: str, tmp_path: Path) -> None:
    files, expected = FOLDERS[name]
    folder = write(tmp_path, files)
    found = [
        " ".join(str(Path(file).relative_to(folder)) for file in cluster.files)
        for cluster in (prepared.target.cluster for prepared in audited(folder))
    ]
    assert found == expected


def test_a_file_that_is_mounted_is_no_node_of_its_own(tmp_path: Path) -> None:
    mount = "./es.yml:/usr/share/elasticsearch/config/elasticsearch.yml"
    service = f"services:\n  a:\n    image: {IMAGE}\n    volumes:\n      - {mount}\n"
    (prepared,) = audited(write(tmp_path, {"compose.yml": service, "es.yml": A}))
    cluster = prepared.target.cluster
    assert [node.workload.name for node in cluster.nodes] == ["a"]
    assert cluster.name == "logs"


def test_a_file_nearby_is_not_taken_for_the_one_in_an_image(tmp_path):
    services = "services:\n" + "".join(f"  {n}:\n    image: me/elasticsearch:1\n" for n in "xyz")
    files = {"stack.yml": services, "image/elasticsearch.yml": settings(hosts="x, y, z")}
    running, plain = audited(write(tmp_path, files))
    assert running.target.cluster.size == 3 and "which is not here" in running.problems[0].message
    assert plain.checks[0].values["nodes"] == 3


def test_a_server_with_unknown_settings_may_belong_to_the_cluster_beside_it(tmp_path):
    (prepared,) = audited(
        write(tmp_path, {"compose.yml": BOTH + "  c: {image: me/elasticsearch}\n"})
    )
    assert prepared.target.cluster.size == 3 and not prepared.checks


def test_command_output_belongs_to_the_only_cluster_beside_it(tmp_path):
    output = '{"transient": {"discovery.zen.minimum_master_nodes": "1"}}'
    write(tmp_path, {"es.yml": settings("a", "logs", "a, b, c"), "output.json": output})
    (prepared,) = audited(tmp_path)
    assert prepared.checks[0].values["minimum_master_nodes"] == 1
    write(tmp_path, {"other.yml": settings("a", "metrics", "x, y, z")})
    assert [len(prepared.target.cluster.files) for prepared in audited(tmp_path)] == [1, 1, 1]


def test_a_template_and_its_rendered_copy_do_not_add_up(tmp_path):
    script = "#!/bin/sh\nsed s/6.8.23/6.8.1/ template.yml > compose.yml # elasticsearch\n"
    found = audited(write(tmp_path, {"template.yml": BOTH, "up.sh": script}))
    assert {prepared.target.cluster.size for prepared in found} == {2}


def test_a_private_image_and_its_dockerfile_are_one_row(tmp_path):
    files = {
        "compose.yml": "services:\n  es: {image: me/elasticsearch}\n",
        "Dockerfile": f"FROM {IMAGE}\nCOPY no.yml /usr/share/elasticsearch/config/elasticsearch.yml",
    }
    (prepared,), unread = with_unread(write(tmp_path, files))
    assert [Path(p.location.file).name for p in (*prepared.problems, *unread)] == list(files)


@pytest.mark.parametrize("folder", ["scripts", "src/main/scripts"])
def test_each_project_keeps_its_own_script(folder, tmp_path):
    services = "".join(f"  m{n}: {{image: 'mongo:8', command: --replSet rs}}\n" for n in range(3))
    members = ", ".join(f"{{_id: {n}, host: 'm{n}:27017'}}" for n in range(3))
    files = {
        "compose.yml": f"services:\n{services}",
        f"{folder}/init.js": f"rs.initiate({{_id: 'rs', members: [{members}]}})\n",
    }
    projects = [write(tmp_path / name, files) for name in "ab"]
    found = [prepared.target.cluster.files for prepared in audited(tmp_path)]
    assert found == [tuple(str(project / name) for name in files) for project in projects]
