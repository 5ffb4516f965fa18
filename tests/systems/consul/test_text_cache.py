"""Searches of the whole tree read each file once."""

from pathlib import Path

import pytest
from attrs import evolve

from splitbrain.configuration.workspace import Workspace
from tests.support.systems import audited, write

AGENT = """  c{0}:
    image: consul
    command: agent -server -bootstrap-expect=3 -retry-join=c1
    volumes: ['./conf{0}:/consul/config']
"""
TEMPLATE = '{"server": true, "bootstrap_expect": {{ size }}, "retry_join": ["n1"]}'


def reads(tmp_path, monkeypatch, files):
    opened, original = [], Path.open

    def counted(path, *args, **options):
        opened.append(path.name)
        return original(path, *args, **options)

    write(tmp_path, files | {"notes.md": "Consul runs here."})
    with monkeypatch.context() as patch:
        patch.setattr(Path, "open", counted)
        assert audited(tmp_path)
    return opened.count("notes.md")


def mounts(count):
    return {"compose.yaml": "services:\n" + "".join(map(AGENT.format, range(count)))}


def templates(count):
    return {f"roles/r{n}/templates/c.json.j2": TEMPLATE for n in range(count)}


@pytest.mark.parametrize("files", [mounts, templates])
def test_more_searches_read_no_more(tmp_path, monkeypatch, files):
    few, many = (reads(tmp_path / str(n), monkeypatch, files(n)) for n in (2, 5))
    assert 0 < few == many


def test_a_search_stays_in_the_tree_and_uses_no_file(tmp_path):
    write(tmp_path, {"tree/a": "Text", "tree/binary": "a\0", "outside": "secret"})
    (tmp_path / "tree/link").symlink_to(tmp_path / "outside")
    workspace = Workspace(tmp_path / "tree")
    names = ("a", "binary", "link", "absent", ".")
    assert [workspace.text(tmp_path / "tree" / name) for name in names] == ["Text", "", "", "", ""]
    assert not workspace.used
    (tmp_path / "tree/a").unlink()
    assert evolve(workspace, used=set()).text(tmp_path / "tree/a") == "Text"
