"""The manual's old addresses lead somewhere, and its advice is current."""

import re
import runpy
import shutil
from pathlib import Path

import pytest
import yaml

from splitbrain.failures.systems import installed_systems
from tests.support.cli_samples import Command
from tests.support.pages import BUILT, DOCS
from tests.support.places import ROOT


def redirects() -> dict[str, str]:
    """The site's redirects, from a removed page to its successor."""
    plugins = yaml.safe_load((ROOT / "mkdocs.yml").read_text(encoding="utf-8"))["plugins"]
    (plugin,) = (entry["redirects"] for entry in plugins if isinstance(entry, dict))
    return dict(plugin["redirect_maps"])


def test_each_redirect_leads_from_a_removed_page_to_an_existing_one() -> None:
    moved = redirects()
    assert moved
    assert [source for source in moved if (DOCS / source).exists()] == []
    assert [
        target for target in moved.values() if not (target in BUILT or (DOCS / target).is_file())
    ] == []


@pytest.mark.ci
def test_the_site_gets_the_pages_that_git_ignores(monkeypatch):
    monkeypatch.syspath_prepend(DOCS)
    pages = runpy.run_path(str(DOCS / "make_site.py"))["pages"]()
    ignored = re.findall(r"(?m)^/docs/(.*?)/?$", (ROOT / ".gitignore").read_text(encoding="utf-8"))
    assert [*pages, "traces"] == ignored == [*BUILT]
    assert "`raft/vote-without-log`" in pages["reference/catalogue.md"]
    assert "`--max-memory" in pages["reference/cli-reference.md"]
    assert "(authors/deep-check.md)" in pages["index.md"]


def test_each_fix_belongs_to_a_rule() -> None:
    fixes = runpy.run_path(str(DOCS / "make_pages.py"))["fixes"]()
    rules = {id for system in installed_systems() for id in system.rules}
    assert fixes and set(fixes) - rules == set()


def test_the_overview_has_a_thumbnail_for_each_entry_of_the_gallery() -> None:
    overview = runpy.run_path(str(DOCS / "make_pages.py"))["overview"]("gallery.md")
    page = (DOCS / "gallery.md").read_text(encoding="utf-8")
    entries = re.findall(r"(?s)\n### (.*?)\n.*?\((traces/\S+?\.svg)\)", page)
    assert len(entries) == overview.count("![]")
    for heading, thumbnail in entries:
        assert f"[![]({thumbnail}) {heading}]" in overview
    assert "(#acksall-means-that-a-record-is-replicated)" in overview


def test_the_fix_of_the_example_cluster_works(command: Command, tmp_path: Path) -> None:
    page = (DOCS / "operators/check-my-cluster.md").read_text(encoding="utf-8")
    ((number, name),) = re.findall(r"line (\d+) of `(.*?)`", page)
    ((old, new),) = re.findall(r"```diff\n-(.*)\n\+(.*)\n```", page)
    file = Path(shutil.copy(ROOT / name, tmp_path))
    text = file.read_text(encoding="utf-8")
    assert text.splitlines()[int(number) - 1] == old
    file.write_text(text.replace(old, new), encoding="utf-8")
    assert command("audit", file) == 0
    assert re.search(r"partition +holds +known limit +holds", command.out)
