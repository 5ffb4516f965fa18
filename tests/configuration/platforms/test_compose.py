"""Compose projects: file selection, locations, mounts, errors and limits."""

from pathlib import Path

import pytest

from splitbrain.configuration.diagnostics import Place
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.platforms import compose
from splitbrain.configuration.platforms.interpolation import interpolate
from splitbrain.configuration.sources import MOST_BYTES, Source
from splitbrain.configuration.workspace import Workspace
from tests.configuration.platforms.projects import (
    errors,
    load_compose,
    scopes,
    variables,
    words,
    write,
)

BASE = "services:\n  db:\n    image: db\n"


def test_a_service_is_assembled_from_all_its_files(tmp_path):
    files = {
        "compose.yaml": "services:\n  db:\n    extends: {file: common.yml, service: base}\n"
        "    environment:\n      - Q=${QUORUM:-2}\n      - NAME=$${HOSTNAME}\n",
        ".env": "QUORUM=3\nTAG=6.8\n",
        "common.yml": "services:\n  base: {image: db:$TAG, env_file: db.env, environment: {Q: 1}}",
        "db.env": "\n\nC=logs # all\nQ=9\n",
        "compose.override.yml": "services: {db: {environment: {O: 5}, scale: 7}}",
    }
    workspace = Workspace(tmp_path)
    first, *rest = compose.load(write(tmp_path, files)[:1], workspace).containers
    assert (first.image.value, len(rest), first.workload.place.line) == ("db:6.8", 6, 2)
    assert {
        name: f"{s.value} {Path(str(s.place)).name}" for name, s in first.environment.items()
    } == {
        "Q": "3 compose.yaml:5",
        "NAME": "${HOSTNAME} compose.yaml:6",
        "C": "logs db.env:3",
        "O": "5 compose.override.yml:1",
    }
    assert {Path(file).name for file in workspace.used} == set(files) - {"compose.yaml"}


@pytest.mark.parametrize(
    ("text", "value", "missing"),
    [
        ("$A ${A} $$A", "1 1 $A", ()),
        ("${B:-x}${B-x}${E:-x}${E-x}", "xxx", ()),
        ("${B:-${A}}", "1", ()),
        ("${A:+set}${B:+set}", "set", ()),
        ("${B:?required}", "${B}", ("B",)),
        ("${A:-$B}$C", "1${C}", ("C",)),
    ],
)
def test_interpolation(text, value, missing):
    place = Place("a", 1)
    result = interpolate(Tree(place, text), {"A": Tree(place, "1"), "E": Tree(place, "")}.get)
    assert (result.text, result.missing) == (value, missing)


def test_only_the_words_and_lines_with_an_unset_variable_are_unresolved(tmp_path):
    text = (
        BASE + "    command: run --n ${N:-2}\n    configs: [c]\n"
        "configs:\n  c:\n    content: |\n      a\n      b $N\n"
    )
    (db,) = load_compose(tmp_path, {"compose.yaml": text, ".env": "N=$OUTER"}).containers
    assert [word.missing for word in db.command] == [(), (), ("OUTER",)]
    file = db.mounts[0].files[""]
    assert (db.mounts[0].target, file.missing, file.place(2).line) == ("/c", {2: ("OUTER",)}, 10)


@pytest.mark.parametrize(
    ("line", "message"),
    [
        ("env_file: secret.env", "secret.env does not exist"),
        ("env_file: ../above.env", "is outside the folder"),
        ("env_file: link.env", "is outside the folder"),
        ("env_file: large.env", "larger than"),
        ("env_file: binary.env", "binary.env:1: not UTF-8"),
        ("env_file: doubling.env", "variables expand to more than"),
        ("env_file: broken.env", "broken.env:2: expected NAME=value"),
        ("extends: db", "compose.yaml:4: db extends itself"),
        ("extends: {service: a, file: compose.yaml}", "has no service a"),
        ("command: ${B", "invalid interpolation"),
        ("command: a 'b", "unterminated quote"),
        ("enviroment: {A: 1}", "enviroment is not supported"),
        ("environment: A=1", "wrong type"),
        ("scale: 1000000000", "exceeds the limit of 100"),
        ("environment: !override {A: !reset null}", "ignores !reset"),
        ("scale: -1", "non-negative"),
        ("profiles: [$P]", "depends on P"),
        ("volumes_from: ['container:x']", "are unknown"),
        ("\ninclude: [compose.yaml]", "cycle"),
        ("\ninclude: [other.yaml]", "does not exist"),
    ],
)
def test_an_unapplied_construct_makes_the_service_unknown(tmp_path, line, message):
    folder = tmp_path / "inner"
    doubling = "A=x\n" + "A=$A$A\n" * 60
    write(folder, {"doubling.env": doubling, "broken.env": "A=1\nB='x\n", "../above.env": "A=1"})
    (folder / "link.env").symlink_to(tmp_path / "above.env")
    (folder / "binary.env").write_bytes(b"\x89PNG\r")
    with (folder / "large.env").open("wb") as file:
        file.truncate(2 * MOST_BYTES)
    (db,) = load_compose(folder, {"compose.yaml": f"{BASE}    {line}\n"}).containers
    assert message in str((db.unknown + db.unknown_environment)[0])


@pytest.mark.parametrize(
    "files",
    [{".env": "A='"}, {".env": "COMPOSE_FILE=gone.yaml"}, {"compose.override.yaml": "a: ["}],
)
def test_a_broken_companion_file_makes_the_project_unknown(tmp_path, files):
    (db,) = load_compose(tmp_path, {"compose.yaml": BASE} | files).containers
    assert db.unknown


def test_a_project_over_the_limit_does_not_stop_the_others(tmp_path):
    large = "services:\n" + "".join(f"  s{n}: {{image: db}}\n" for n in range(501))
    deployment = load_compose(tmp_path, {"large.yaml": large, "small.yaml": BASE})
    assert "large.yaml:1: 501 services exceed the limit" in errors(deployment)
    assert scopes(deployment) == ["db"]


@pytest.mark.parametrize(
    ("fragment", "expected"),
    [
        ("db: {scale: 2}", "db db"),
        ("db: {image: new, scale: 2}", "db db"),
        ("x: {image: x, depends_on: [db]}", "db x"),
    ],
)
def test_a_fragment_is_laid_over_its_base_without_the_override(tmp_path, fragment, expected):
    files = {
        "compose.yaml": BASE + "    command: base",
        "compose.override.yaml": "services: {db: {command: dev}}",
        "compose.prod.yaml": f"services:\n  {fragment}",
    }
    deployment = load_compose(tmp_path, files)
    assert scopes(deployment) == ["db", expected]
    assert [words(db.command) for db in deployment.containers[:2]] == [["dev"], ["base"]]


def test_complete_files_are_separate_unless_they_are_named_together(tmp_path):
    sources = write(
        tmp_path, {f"{name}.yaml": f"{BASE}    environment: [A={name}]" for name in "ba"}
    )
    assert scopes(compose.load(sources, Workspace(tmp_path))) == ["db", "db"]
    (db,) = compose.load(sources, Workspace(tmp_path), merge=True).containers
    assert variables(db) == {"A": "a"}


def test_an_included_file_is_not_a_project_and_keeps_the_working_directory(tmp_path):
    files = {
        "compose.yaml": "include: [sub/compose.yaml]",
        "sub/compose.yaml": BASE + "    volumes: ['./a:/a', '${PWD}/b:/b']",
    }
    (db,) = load_compose(tmp_path, files).containers
    assert [mount.path for mount in db.mounts] == [tmp_path / "sub/a", tmp_path / "b"]


@pytest.mark.parametrize(("written", "expected"), [("{A: 1}", {}), ("[A=1]", {"A": "1"})])
def test_reset_removes_a_variable_only_from_a_mapping(tmp_path, written, expected):
    text = f"{BASE}    environment: {written}\n---\n{BASE}    environment: {{A: !reset null}}"
    (db,) = load_compose(tmp_path, {"compose.yaml": text}).containers
    assert variables(db) == expected


def test_each_set_of_profiles_is_a_scope(tmp_path):
    files = {
        "compose.yaml": BASE + "  a: {image: a, profiles: [p, q]}\n  b: {image: b, profiles: [r]}"
    }
    deployment = load_compose(tmp_path, files)
    assert scopes(deployment) == ["a db", "b db", "db"]
    assert deployment.containers[-1].workload.notes == ("active Compose profiles: r",)
    assert scopes(load_compose(tmp_path, files, COMPOSE_PROFILES="p,r")) == ["a b db"]


@pytest.mark.parametrize(
    ("line", "kind", "absent"),
    [
        ("volumes: ['data:/data']", "persistent", ""),
        ("volumes: ['conf:/db/config']", "persistent", "the volume conf"),
        (
            "volumes: ['old:/data']\nvolumes: {old: {external: true}}",
            "persistent",
            "the volume old",
        ),
        (
            "volumes: ['both:/data']\n  init: {image: x, volumes: ['both:/x']}",
            "persistent",
            "the volume both",
        ),
        ("volumes: ['ram:/data']\nvolumes: {ram: {driver_opts: {type: tmpfs}}}", "ephemeral", ""),
        ("tmpfs: /data:size=1m", "ephemeral", ""),
    ],
)
def test_storage(tmp_path, line, kind, absent):
    (mount,) = load_compose(tmp_path, {"compose.yaml": f"{BASE}    {line}"}).containers[0].mounts
    assert (mount.storage.kind, mount.absent, mount.target[0]) == (kind, absent, "/")


def test_names_and_placement(tmp_path):
    db = {
        "image": "db",
        "hostname": "Main",
        "networks": {"n": {"aliases": ["store"], "ipv4_address": "10.0.0.2"}},
        "deploy": {"placement": {"constraints": ["node.hostname == a"]}},
    }
    app = {"image": "app", "links": ["db:linked"], "extra_hosts": ["fixed:10.0.0.2"]}
    files = {"compose.yaml": {"name": "shop", "services": {"db": db, "app": app}}}
    workload = load_compose(tmp_path, files).containers[0].workload
    assert workload.aliases >= {"db", "main", "store", "10.0.0.2", "linked", "fixed", "shop-db-1"}
    assert (workload.hostname, workload.host) == ("Main", "a")


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        (BASE, ["db"]),
        ("db:\n  image: db\n  ports: [1]", ["db"]),
        ('{"services": {"db": {"image": "db"}}}', ["db"]),
        ("services:\n  - redis\nimage: x", None),
        ("image:\n  tag: 1\ndb:\n  ports: [1]", None),
        ("cluster.name: a", None),
    ],
)
def test_detection_without_a_file_name(text, expected):
    source = Source("standard input", text)
    assert (
        scopes(compose.load([source], Workspace(None))) if compose.is_compose(source) else None
    ) == expected


def test_a_volume_with_the_bind_option_mounts_its_device(tmp_path):
    files = {
        "compose.yaml": {
            "services": {"db": {"image": "db", "volumes": ["conf:/etc/db"]}},
            "volumes": {"conf": {"driver_opts": {"o": "rw,bind", "device": "./settings"}}},
        },
        "settings/db.conf": "",
    }
    (mount,) = load_compose(tmp_path, files).containers[0].mounts
    assert mount.path == tmp_path / "settings"


def test_a_swarm_task_loses_only_its_anonymous_volumes(tmp_path):
    db = {
        "image": "db",
        "volumes": ["/anonymous", "kept:/named"],
        "deploy": {"placement": {"constraints": ["node.role == worker"]}},
    }
    stack = {"services": {"db": db}, "volumes": {"kept": {}}}
    mounts = load_compose(tmp_path, {"compose.yaml": stack}).containers[0].mounts
    assert {mount.target for mount in mounts if mount.storage.kind == "ephemeral"} == {"/anonymous"}
