"""Every counterexample that a release shipped still replays."""

import pytest

from tests.compatibility.frozen import archived
from tests.tiers.markers import marked

#: itf-traces.tar.xz has the release's own `replay --out` of its schedules; for 0b7b5c48, of its lassos.
#: The archives of 894fc0d9 and a75c0728 have only the traces that are new or changed in them.
#: b48d6fca, 8e0d6be5 and 1785a50b have none.
ARCHIVES = [
    *(
        (release, "traces.tar.xz")
        for release in ("34e2fff", "9680424", "7604aed", "0b7b5c48", "8ef3e11b", "894fc0d9")
    ),
    ("a75c0728", "traces.tar.xz"),
    ("7604aed", "itf-traces.tar.xz"),
    ("0b7b5c48", "itf-traces.tar.xz"),
]
TRACES = {
    f"{release}/{name}": text
    for release, archive in ARCHIVES
    for name, text in archived(release, archive).items()
}
#: One name for each distinct text: a release repeats many traces of the one before.
DISTINCT = {text: name for name, text in TRACES.items()}.values()
FIRST_OF_EACH_MODEL = {name.split("/")[2]: name for name in reversed(DISTINCT)}.values()
#: Traces that rely on a wrong rule, with the step at which replay must stop.
CORRECTED = {}


#: A rule that a new parameter corrects, and a poll that reads fewer peers than its trace names.
ALWAYS = [
    "mongodb/counterexamples/psa-default-concern",
    "etcd/counterexamples/empty-member-rejoins",
]


@pytest.mark.parametrize("name", ALWAYS)
def test_an_itf_trace_of_a_changed_model(name, command, tmp_path):
    test_stored_trace(f"7604aed/models/{name}.itf.json", command, tmp_path)


@pytest.mark.release
@pytest.mark.parametrize("name", marked(list(DISTINCT), ci=FIRST_OF_EACH_MODEL))
def test_stored_trace(name, command, tmp_path):
    file = tmp_path / "stored"
    file.write_text(TRACES[name], encoding="utf-8")
    result = command.json("replay", file)
    assert result["departs"] == CORRECTED.get(name), result["reason"]


@pytest.mark.parametrize("release", ["eba818e2"])
def test_a_run_of_real_code_is_exported_as_its_release_did(project, command):
    assert command("replay", "run.trace", "--model", "server.py", "--out", "new.jsonl") == 0
    assert (project / "new.jsonl").read_text() == (project / "run.jsonl").read_text()


@pytest.mark.parametrize("release", ["b48d6fca"])
def test_converted_views_are_exported_as_their_release_did(project, command):
    model = "converted_views.py:TwoOwners"
    assert command("replay", "two-owners.trace", "--model", model, "--out", "new.jsonl") == 0
    assert (project / "new.jsonl").read_text() == (project / "two-owners.jsonl").read_text()
