"""A model in a script or a test is copied from the statements that define it, or not at all."""

import subprocess
import sys
from importlib import import_module
from textwrap import indent

import pytest

from splitbrain import deep_check
from splitbrain.checks.confirmation.set_order import hash_seeds
from splitbrain.checks.confirmation.set_order.excerpts import excerpts_for
from splitbrain.checks.confirmation.set_order.libraries import NotCopyable
from splitbrain.errors import ModelError
from splitbrain.loading.transfer import MARK
from tests.support.placing import Placer

HEAD = """
from __future__ import annotations
import pytest
from attrs import frozen
from splitbrain import *

@frozen
class Node:
    id: Id
    term: int = 0

@invariant
def low(nodes):
    return all(node.term < 3 for node in nodes)

def first(items):
    return [*items][0]

IS_ARBITRARY = False
"""
MODEL = """
@frozen
class Model(Protocol):
    nodes: int = size
    properties = (low,)

    def initial(self, id):
        return Node(id)

    def pick(self):
        return PICK

    @timeout(when=lambda s: not s.term)
    def tick(self, s):
        return Outcome(Node(s.id, self.pick()))
"""
ARBITRARY = "first({1, 2})"
#: Bodies of a test. Each has the result 1 in Python's own order.
COPIED = {
    "parameter of a class body": (ARBITRARY, "MODEL\ncheck(Model())"),
    "parameter of a method": ("first({1, size})", "MODEL\ncheck(Model())"),
    "unrelated statements": (ARBITRARY, "s = check(1 / 0) if 0 else open\nMODEL\ncheck(Model())"),
    "filled list": (
        "TERMS[0]",
        "TERMS = []\nfor t in {1, 2}: TERMS.append(t)\nMODEL\ncheck(Model())",
    ),
    "later helper": ("later()", f"MODEL\ndef later(): return {ARBITRARY}\ncheck(Model())"),
    "later loop": ("first({1, n})", "MODEL\nfor n in (2,): check(Model())"),
    "enclosing loop": ("first({1, n})", "n = 1\nfor n in (2,):\n  MODEL\n  check(Model())"),
    "second assignment": ("first({1, n})", "n = 2\nMODEL\ncheck(Model())\nn = 1"),
    "global variable": (
        f"{ARBITRARY} if IS_ARBITRARY else 1",
        "global IS_ARBITRARY\nIS_ARBITRARY = True\nMODEL\ncheck(Model())",
    ),
    "patched constant": (
        f"{ARBITRARY} if IS_ARBITRARY else 1",
        "MODEL\nglobals()['IS_ARBITRARY'] = True\ncheck(Model())",
    ),
}
#: The source alone would give a copy that has the same results, and no dependence on the order.
NOT_COPIED = {
    "patched method": (
        "1",
        f"MODEL\nsetattr(Model, 'pick', lambda _: {ARBITRARY})\ncheck(Model())",
    ),
}


class SeedsStartedError(Exception):
    pass


@pytest.fixture(autouse=True)
def no_processes(one_hash_seed, monkeypatch):
    def refuse(*arguments, hash_seed):
        raise SeedsStartedError

    monkeypatch.delenv(MARK)
    monkeypatch.setattr(hash_seeds, "JobProcess", refuse)
    yield
    Placer.unload()


@pytest.fixture
def run_test(tmp_path, monkeypatch):
    def run(pick, body):
        model = MODEL.replace("PICK", pick)
        body = body.replace("  MODEL", indent(model, "  ")).replace("MODEL", model)
        text = f"{HEAD}\nclass TestShop:\n def test_it(self, size):\n{indent(body, '  ')}"
        (tmp_path / "test_shop.py").write_text(text)
        monkeypatch.syspath_prepend(tmp_path)
        import_module("test_shop").TestShop().test_it(2)

    return run


@pytest.mark.ci
@pytest.mark.parametrize("case", COPIED)
def test_a_dependence_in_a_test_is_found_without_a_process(run_test, case):
    with pytest.raises(ModelError, match="the result depends on the order"):
        run_test(*COPIED[case])


@pytest.mark.parametrize("case", NOT_COPIED)
def test_a_model_that_its_source_does_not_show_needs_the_seeds(run_test, case):
    with pytest.raises(SeedsStartedError):
        run_test(*NOT_COPIED[case])


def test_the_block_that_runs_the_check_does_not_run_again():
    script = b"class Model: size = N\nif __name__ == '__main__':\n  N = 2\n  check(Model())"
    (excerpt,) = excerpts_for(script, "Model")
    assert (excerpt.lines, excerpt.given) == ({1}, {"N"})


@pytest.mark.parametrize(
    "script",
    [
        b"if FAST:\n  class Model(A): pass\nelse:\n  class Model(B): pass",
        b"a, b = 1, 2\nclass Model: size = a + b\na = 3",
    ],
)
def test_a_script_with_two_readings_has_no_excerpt(script):
    with pytest.raises(NotCopyable):
        excerpts_for(script, "Model")


#: Only a scope with a restart has this dependence.
AFTER_RESTART = (
    "    properties = (low,)",
    """    properties = (low,)

    @upon(Restart)
    def recover(self, s):
        return Outcome(evolve(s, spare=[*{1, 2}][0]))""",
)


@pytest.mark.release
@pytest.mark.parametrize("place", [pytest.param("script", marks=pytest.mark.ci), "function"])
def test_a_deep_check_finds_a_dependence_that_needs_a_fault(tmp_path, monkeypatch, place):
    def verdict(model):
        report = deep_check(model(), workers=1)
        with pytest.raises(AssertionError, match="the result depends on the order"):
            report.assert_passes()
        return report.verdict

    assert Placer(place, tmp_path, monkeypatch).run(verdict, AFTER_RESTART) == "error"


IN_WORKER = """
from contextlib import ExitStack
from splitbrain.deep.space import Space, TrialScope
from splitbrain.deep.trials import Resources, Trial
from splitbrain.deep.workers import TrialRunner
from splitbrain.loading.registry import model_of

def print_error_in_worker(cls):
    space = Space(model_of(cls), cls(), {}, {}, (), all_properties=False)
    trial = Trial(TrialScope(), ("low",), 10_000)
    with ExitStack() as stack:
        runner = TrialRunner(stack, space, Resources(), 2, None, lambda: None)
        runner.run_here = None
        print(runner.run(trial, [trial]).reason)
"""


@pytest.mark.release
@pytest.mark.parametrize(
    "command",
    [
        pytest.param(["test_shop.py"], marks=pytest.mark.ci),
        ["-c", "import test_shop as t; t.main(2)"],
    ],
)
def test_a_worker_copies_such_a_model_too(tmp_path, command):
    """Other hash seeds would not find this dependence, because the set has integers."""
    body = indent(f"{MODEL.replace('PICK', ARBITRARY)}\nprint_error_in_worker(Model)", "  ")
    head = HEAD.replace("import pytest", "")
    text = f"{head}{IN_WORKER}\ndef main(size):\n{body}\nif __name__ == '__main__': main(2)"
    (tmp_path / "test_shop.py").write_text(text)
    done = subprocess.run([sys.executable, *command], cwd=tmp_path, capture_output=True, text=True)
    assert "the result depends on the order" in done.stdout, done.stderr
