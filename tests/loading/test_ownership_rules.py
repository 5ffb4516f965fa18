"""Every guard treats a model alike, wherever its code lies."""

import linecache
import sys
from importlib import import_module

import pytest

from splitbrain import check
from splitbrain.checks.diagnosis.inactivity import inactivity
from splitbrain.checks.diagnosis.unrun_lines import unrun_lines
from splitbrain.checks.wording.summary import remarks
from splitbrain.errors import ModelError
from splitbrain.loading.attribute_uses import use_of
from splitbrain.loading.blame import blamed, located_message
from splitbrain.loading.fingerprint import fingerprint
from splitbrain.loading.lint import lint
from splitbrain.models.paxos.model import Paxos
from splitbrain.runs.explanations.step_code import code_of
from splitbrain.search.checkpoints.model_code import ModelCode
from splitbrain.search.reductions.verified import is_patched
from splitbrain.spec.ownership import BY_LOCATION, Owner, ownership_of
from tests.support.placing import PLACES, Placer

ALL_LOW = "all(is_low(node) for node in nodes)"
IS_LOW = "node.term < 2 + SLACK"
NEXT_TERM = "    return s.term + 1"
LISTED = "    properties = (low,)"


@pytest.fixture(params=PLACES)
def placer(request, tmp_path, monkeypatch):
    yield Placer(request.param, tmp_path, monkeypatch)
    Placer.unload()


def report_of(model):
    return check(model(), engine="reference").report


def refusal_of(model):
    with pytest.raises(ModelError, match="tests nothing") as raised:
        report_of(model)
    return next(word for word in ("explanation", "an id") if word in str(raised.value))


def remarks_and_lint(model):
    return [*remarks(report_of(model))], [finding.text for finding in lint(model)]


def blamed_line(model):
    with pytest.raises(ModelError) as raised:
        model().initial(None), model().tick(None)
    location = blamed(raised.value)
    assert located_message(raised.value) == f"{location}: refused"
    file, _, line = location.rpartition(":")
    return linecache.getline(file, int(line)).strip()


def depends_on_set_order(model):
    with pytest.raises(ModelError, match="the result depends on the order"):
        report_of(model)
    return True


def listed_functions(model):
    report = report_of(model)
    (listings,) = code_of(report.system, report.results[0].run).values()
    return len(listings)


def sees_patched_helper(model):
    before = fingerprint(model())
    (helper,) = [f for f in referred_by(model.tick) if f.__name__ == "next_term"]
    helper.__code__ = helper.__code__.replace(co_consts=(None, 2))
    return fingerprint(model()) != before


def referred_by(function):
    cells = [cell.cell_contents for cell in function.__closure__ or ()]
    return cells or [function.__globals__["next_term"]]


LOST = "explanation"
#: For each guard: what it reports about a model, the expected result, and the edits of the model.
GUARDS = {
    "correct model": (remarks_and_lint, ([], [])),
    "lost explanation": (refusal_of, LOST, ("all(is_low(node)", "all(node.term < 1 or 'why'")),
    "explanation of a helper": (refusal_of, LOST, (IS_LOW, "node.term < 1 or 'too high'")),
    "explanation lost in a helper": (
        refusal_of, LOST, (ALL_LOW, "is_low(nodes)"),
        (IS_LOW, "all(each.term < 1 or 'too high' for each in node)"),
    ),
    "explanation of a state's method": (
        refusal_of, LOST, ("all(is_low(node)", "all(node.is_fine()"),
        ("    spare: int = 0", "    def is_fine(self):\n        return self.term < 1 or 'too high'"),
    ),
    "unlisted property": (
        remarks_and_lint,
        (
            ["not checked, because `properties` omits them: never"],
            ["never is never checked: add it to `properties`"],
        ),
        (ALL_LOW, f"{ALL_LOW}\n@invariant\ndef never(nodes):\n    return False"),
    ),
    "id compared with text": (
        refusal_of, "an id", ("not s.term)", "not s.term and s.id != 'n1')"),
    ),
    "unrun line": (
        lambda model: len(unrun_lines(report_of(model)).locations),
        1, (NEXT_TERM, f"    if s.spare:\n        return 0\n{NEXT_TERM}"),
    ),
    "constant field": (
        lambda model: inactivity(report_of(model)).fields,
        ["spare"], (IS_LOW, f"{IS_LOW} + node.spare"),
    ),
    "attribute that a helper reads": (
        lambda model: use_of(model, "patience"),
        "read", (LISTED, f"{LISTED}\n    patience = 1"),
        (NEXT_TERM, f"{NEXT_TERM}\ndef patience_of(model):\n    return model.patience"),
    ),
    "location of an error": (
        blamed_line, "raise ModelError('refused')",
        (NEXT_TERM, "    from splitbrain.errors import ModelError\n    raise ModelError('refused')"),
    ),
    "code of a step": (listed_functions, 2, (IS_LOW, "node.term < 1")),
    "order of a set": (depends_on_set_order, True, (NEXT_TERM, "    return [*{1, 2}][0]")),
    "constant from a set": (
        lambda model: report_of(model).verdict, "holds", ("SLACK = 0", "SLACK = [*{0, 1}][0]"),
    ),
    "patched helper": (sees_patched_helper, True),
}  # fmt: skip


@pytest.mark.ci
@pytest.mark.parametrize("guard", GUARDS)
def test_a_guard_has_one_result_in_every_place(placer, guard):
    examine, expected, *edits = GUARDS[guard]
    assert placer.run(examine, *edits) == expected


@pytest.mark.ci
@pytest.mark.parametrize("old", [IS_LOW, ALL_LOW, "not s.term"])
def test_a_checkpoint_notices_an_edit(placer, old):
    def change_after_edit(model):
        stored = ModelCode(model).digests()
        assert ModelCode(model).find_change(stored) is None
        placer.edit(old, "True")
        return ModelCode(model).find_change(stored)

    assert placer.run(change_after_edit)


@pytest.fixture
def library(tmp_path, monkeypatch):
    """An installed module that belongs to no model."""
    folder = tmp_path / "site-packages"
    folder.mkdir(exist_ok=True)
    text = "def are_low(nodes):\n    return all(n.term < 1 or 'too high' for n in nodes)"
    (folder / "shop_library.py").write_text(text)
    monkeypatch.syspath_prepend(folder)
    yield import_module("shop_library")
    Placer.unload()


def test_a_library_may_lose_an_explanation(placer, library):
    edits = (
        (ALL_LOW, "are_low(nodes)"),
        ("@invariant", "from shop_library import are_low\n@invariant"),
    )
    assert placer.run(refusal_of, *edits) == LOST


def test_other_installed_packages_stay_libraries(placer, library):
    ownership = placer.run(ownership_of)
    owners = {
        "shop_library": Owner.LIBRARY,
        "json": Owner.STANDARD,
        "sys": Owner.STANDARD,
        "splitbrain.api": Owner.ENGINE,
        Paxos.__module__: Owner.SHIPPED,
        __name__: Owner.USER,
    }
    assert {name: ownership.owner(name) for name in owners} == owners


def test_an_installed_package_may_patch_a_shipped_model(library, monkeypatch):
    assert not is_patched(Paxos.__module__)
    monkeypatch.setattr(Paxos, "initial", library.are_low)
    assert is_patched(Paxos.__module__)


def test_a_file_may_have_the_name_of_a_standard_module(tmp_path, monkeypatch):
    monkeypatch.setattr(sys.modules["linecache"], "__file__", str(tmp_path / "linecache.py"))
    assert BY_LOCATION.is_users("linecache")
