"""Traces and accepted findings have the fields of a view in the form of their release."""

import re
import sys

import pytest

from splitbrain import Simulation, invariant
from splitbrain.loading.registry import find
from splitbrain.runs.recording import replayed
from splitbrain.runs.rerun import rerun
from splitbrain.search.hunt.baseline import is_same_explanation
from splitbrain.traces.formats.schedule import read
from tests.compatibility.frozen import archived

FILES = {release: archived(release, "view-forms.tar.xz") for release in ("b48d6fca", "8e0d6be5")}
ADAPTERS = [
    (release, name.removesuffix(".trace"))
    for release, files in FILES.items()
    for name in files
    if re.fullmatch(r"\w+\.trace", name)
]
each_adapter = pytest.mark.parametrize(("release", "adapter"), ADAPTERS)
HUNT = ("--search", "hunt", "--ci", "--workers", 1, "--walks", 5, "--findings")


@pytest.fixture
def model(release, adapter, tmp_path, monkeypatch):
    """The name of the adapter, in a working directory with the release's files."""
    for name, text in FILES[release].items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text, encoding="utf-8")
    # The upgrade step for a property that unpacks the pairs of a mapping.
    edit(tmp_path / "unpacking.py", "count in view.data)", "count in view.data.items())")
    monkeypatch.chdir(tmp_path)
    yield re.search(r'^model = "(.*)"', FILES[release][f"{adapter}.trace"], re.MULTILINE)[1]
    for module in ("forms", "unpacking", "texts"):
        sys.modules.pop(module, None)


def edit(path, old, new):
    text = path.read_text(encoding="utf-8")
    assert old in text
    path.write_text(text.replace(old, new), encoding="utf-8")


@pytest.mark.release
@each_adapter
def test_a_trace_replays(adapter, model, command):
    assert command("replay", f"{adapter}.json", "--model", model) == 0, command.out
    assert command("replay", f"{adapter}.trace", "--model", model) == 0, command.out


@pytest.mark.release
@each_adapter
def test_an_accepted_finding_stays_accepted(adapter, model, command):
    assert command("check", model, *HUNT, adapter) == 0, command.out


@pytest.mark.parametrize("release", ["b48d6fca"])
@pytest.mark.parametrize(
    ("adapter", "old", "new"),
    [
        ("ListInSet", '["b", "a"]', '["b"]'),
        ("ListInSet", '["b", "a"]', '["b", "a", "c"]'),
        ("NumberKeys", '{"7": "x"}', '{"7": "y"}'),
        ("Members", '["owner"]', '["idle"]'),
        ("Record", '("b",)', '("c",)'),
    ],
)
def test_other_data_is_no_other_form(adapter, old, new, model, tmp_path, command):
    edit(tmp_path / "forms.py", old, new)
    assert command("replay", f"{adapter}.json", "--model", model) == 30
    assert command("check", model, *HUNT, adapter) == 12


@pytest.mark.parametrize(("release", "adapter"), [("b48d6fca", "InHistory")])
def test_another_violation_in_the_earlier_form_is_not_the_stored_one(model, tmp_path, command):
    edit(tmp_path / "forms.py", '"two writes"', '"something else"')
    assert command("replay", "InHistory.trace", "--model", model) == 30
    assert command("replay", "InHistory.json", "--model", model) == 30


def claims(adapter, model):
    """The explanation of the stored violation, from each way to open its two files."""
    found = find(model)
    stored = read(f"{adapter}.trace")
    yield rerun(stored, found).outcome.claim.reason
    yield replayed(read(f"{adapter}.json"), found).claim.reason
    for suffix in ("trace", "json"):
        yield Simulation.from_trace(f"{adapter}.{suffix}", found).violations[stored.property]


@pytest.mark.release
@each_adapter
def test_each_way_to_open_a_trace_gives_the_same_claim(adapter, model):
    assert len(set(claims(adapter, model))) == 1


only_in_earlier_form = pytest.mark.parametrize(
    ("release", "adapter"), [("b48d6fca", "InHistory"), ("b48d6fca", "OnlyAsPairs")]
)


@pytest.mark.release
@only_in_earlier_form
def test_a_simulation_has_a_violation_of_the_earlier_form(adapter, model):
    assert set(claims(adapter, model)) == {read(f"{adapter}.trace").reason}


@invariant()
def has_keys(views):
    return all(isinstance(key, str) for view in views for key in view.data or ())


@invariant()
def needs_keys(views):
    return all(key.isprintable() for view in views for key in view.data or ())


@pytest.mark.release
@only_in_earlier_form
def test_other_properties_of_a_simulation_get_the_present_form(adapter, model):
    file = f"{adapter}.trace"
    assert not Simulation.from_trace(file, find(model), [has_keys]).violations
    both = [read(file).property, needs_keys]
    assert "needs_keys" not in Simulation.from_trace(file, find(model), both).violations


@only_in_earlier_form
def test_a_check_from_a_trace_keeps_the_present_form(adapter, model, command):
    assert command("check", model, "--from", f"{adapter}.trace", "--workers", 1) == 0


TEXT_COMPARISON = """
from forms import Role, invariant, worker

@invariant
def one_owner(views):
    owners = [view for view in views if view.data == "owner"]
    return len(owners) < 2 or f"two nodes own the job: {owners[0].data!r}"

Texts = worker("Texts", Role, "owner", (one_owner,))
"""


@pytest.mark.parametrize(("release", "adapter"), [("b48d6fca", "Member")])
def test_a_trace_replays_although_its_property_compares_an_enum_with_text(model, tmp_path, command):
    (tmp_path / "texts.py").write_text(TEXT_COMPARISON)
    edit(tmp_path / "Member.trace", "one_idle_at_most", "one_owner")
    edit(tmp_path / "Member.trace", "have the role", "own the job:")
    assert command("replay", "Member.trace", "--model", "texts.py:Texts") == 0, command.out
    assert command("check", "texts.py:Texts", "--workers", 1) == 75


@pytest.mark.parametrize(
    ("first", "second", "is_same"),
    [
        ("has {('a', 1), ('b', {2, 3})}", "has {('b', {3, 2}), ('a', 1)}", True),
        ("from committed to aborted", "from aborted to committed", False),
        ("has {('a', 'b')}", "has {('b', 'a')}", False),
        ("has a, b :-)", "has b, a :-)", False),
        ("has {a, b", "has {b, a", False),
    ],
)
def test_explanations_may_differ_only_in_the_order_of_sets(first, second, is_same):
    assert is_same_explanation(first, second) == is_same
