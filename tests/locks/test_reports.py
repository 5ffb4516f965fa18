"""A report is about the lock, and not about its harness or about discarded runs."""

import asyncio
import gc
import time
from importlib import import_module

import pytest

from splitbrain import check
from splitbrain.errors import ModelError
from splitbrain.locks.runtime import histories
from splitbrain.locks.scope import CHOSEN_INSTANTS, scope_text
from splitbrain.locks.subject import LockSubject
from splitbrain.spec.real_code.harness import Harness
from splitbrain.stores import Plain
from tests.locks.support import keep_rows, program, violations


def after_a_call(code, file=__file__):
    def main(node):
        reply = node.db().get()
        exec(compile(code, file, "exec"), globals() | {"node": node, "reply": reply})

    return program(main)


class OwnLock:
    def get(self):
        import_module("my_lokc")


@pytest.mark.parametrize(
    "code",
    [
        "import my_lokc",
        "from time import slep",
        "slep(1)",
        "time.slep(1)",
        "node.rediss()",
        "threading.Event().wiat()",
        "threading.Thread(target=lambda: slep(1)).start()",
    ],
)
def test_a_missing_name_in_the_harness_is_no_bug(code):
    with pytest.raises(ModelError, match=r"test_reports.py:1: n1 raises .* nothing about the lock"):
        violations(after_a_call(code))


def test_a_missing_module_in_a_forgotten_task_or_a_store_is_no_bug():
    async def renew():
        import_module("my_lokc")

    async def main(node):
        node.task = asyncio.create_task(renew())
        await asyncio.sleep(1)

    for model in (program(main), program(lambda node: node.db().get(), {"db": Plain(OwnLock())})):
        with pytest.raises(ModelError, match=r"my_lokc.*nothing about the lock"):
            violations(model)


def test_a_program_that_cannot_start_has_no_bug():
    with pytest.raises(ModelError, match="nothing about the lock"):
        violations(program(lambda node: OwnLock().aquire()))


@pytest.mark.parametrize(
    ("code", "file"),
    [
        ("reply.decode()", __file__),
        ("OwnLock().token", __file__),
        ("def release():\n if reply: token = 1\n token\nrelease()", __file__),
        ("def release():\n if reply: token = 1\n (lambda: token)()\nrelease()", __file__),
        ("slep(1)", "lock.py"),
    ],
    ids=["reply", "attribute", "variable", "closure", "lock"],
)
def test_a_mistake_of_the_lock_stays_a_bug(code, file):
    assert "no_error" in violations(after_a_call(code, file))


def test_a_missing_module_is_a_violation_in_an_earlier_trace():
    model = LockSubject(after_a_call("import my_lokc")).with_harness(Harness(locks=2))
    state = model.state_graph.start
    while not model.state_graph.states[state].error:
        state = next(iter(model.state_graph.successors(state)))
    LockSubject(model).close()
    assert "my_lokc" in model.state_graph.states[state].error


@pytest.mark.release
@pytest.mark.filterwarnings("error")
def test_finalisers_print_nothing(capsys, monkeypatch):
    monkeypatch.setattr(histories, "MAX_UNCOLLECTED", 10)
    finalised = []

    def main(node):
        class Guard:
            def __del__(self):
                finalised.append(node.name)
                print("releasing")
                node.db().release(node.name)

        Guard.current = Guard()
        while not node.db().take(node.name, 2):
            time.sleep(1)
        with node.holding():
            time.sleep(1)

    assert violations(program(main)) == {}
    gc.collect()
    assert finalised
    assert capsys.readouterr() == ("", "")


def test_a_trace_has_the_line_of_an_installed_lock_that_calls_a_wrapper(tmp_path, monkeypatch):
    folder = tmp_path / "site-packages"
    folder.mkdir()
    (folder / "some_cache.py").write_text("def get(db): db.get()")
    (folder / "some_lock.py").write_text("import some_cache\ndef take(db): some_cache.get(db)")
    monkeypatch.syspath_prepend(folder)

    def main(node):
        import_module("some_lock").take(node.db())
        with node.holding():
            time.sleep(1)

    with pytest.raises(AssertionError, match=r"> some_lock\.py:2\s+> some_cache\.py:1"):
        check(program(main), engine="reference").assert_holds()


def works_once(node):
    if node.db().take(node.name, 10):
        with node.holding():
            time.sleep(1)
        node.db().release(node.name)


@pytest.mark.release
def test_a_verdict_counts_only_the_contenders_that_can_start_late(monkeypatch):
    assert "; up to 1 late start;" in scope_text(program(works_once, late_starts=2))
    keep_rows(monkeypatch)
    (row,) = program(works_once).check_faults(late_starts=2).rows.values()
    assert row.bounds["late_starts"] == 1


def test_a_lease_that_no_store_shows_gets_a_note_on_the_instants_tried():
    assert CHOSEN_INSTANTS in check(program(works_once)).report.notes
