"""Signatures are checked when a model is loaded, and errors give the user's line."""

from pathlib import Path
from typing import Any

import pytest

from splitbrain import Id, Protocol, poll, shared, timeout, upon
from splitbrain.errors import ModelError
from splitbrain.loading.registry import installed
from splitbrain.spec.signatures import check_signatures
from tests.support.cli_samples import Command, write_model
from tests.support.toys import Note

#: A correct handler, guard, limit, method or decorator, a faulty version, and the error message.
TICK = "    @timeout(when=lambda s: s.holds, limit=lambda self, s: s.passed < self.rounds)"
#: Before which another method may stand.
NEXT = "    def initial"
SLIPS = [
    ("pass_on(self, s: Node)", "pass_on(self)", "Ring.pass_on takes (), but"),
    ("pass_on(self, s: Node)", "pass_on(self, s, msg)", "but is called with (s)"),
    ("s: Node, msg: Token, src: Id)", "s: Node)", "but is called with (s, msg, src)"),
    ("when=lambda s:", "when=lambda:", "the guard (when) of Ring.pass_on takes ()"),
    ("limit=lambda self, s:", "limit=lambda:", "the limit of Ring.pass_on takes (), but is"),
    ("def view(self, s: Node)", "def view(self)", "Ring.view takes (), but"),
    ("def initial(self, id: Id)", "def initial(self)", "Ring.initial takes (), but"),
    (
        "def promises(self)",
        "def promises(self, s)",
        "Ring.promises takes (s), but is called with ()",
    ),
    (
        NEXT,
        "    initial = None\n\n    def begin",
        "Ring.initial is None: write a method of (self, id)",
    ),
    (TICK, "    @timeout\n    @timeout", "Ring.pass_on has a decorator that hides its handler"),
    ("@upon(Token)", "@upon()", "@upon takes the classes of messages, and none is given"),
    ("@upon(Token)", "@upon(Token())", "@upon takes the classes of messages, not Token()"),
    ("@upon(Token)", "@upon(list)", "a list is sent as its items"),
]


def test_a_misspelt_component_is_guessed() -> None:
    class Locking(Protocol[Any]):
        @shared()
        def store(self, id: Id) -> Any: ...

        @timeout()
        def lock(self, s: Any, stroe: Any) -> Any: ...

    with pytest.raises(ModelError, match=r'but is called with \(s\) \(did you mean "store"\?\)'):
        check_signatures(Locking)


def test_the_reply_of_a_poll_must_exist() -> None:
    class Asking(Protocol):
        @poll(reply="holds")
        def ask(self, s: Any, replies: Any) -> Any: ...

    with pytest.raises(ModelError, match=r"Asking\.ask: reply=holds is not a method of the model"):
        check_signatures(Asking)


def test_the_order_of_arguments_counts() -> None:
    class Swapped(Protocol):
        @upon(Note)
        def note(self, s: Any, src: Any, msg: Any) -> Any: ...

    with pytest.raises(
        ModelError, match=r"takes \(s.*, src.*, msg.*\), but is called with \(s, msg, src\)"
    ):
        check_signatures(Swapped)

    class Short(Protocol):
        @upon(Note)
        def note(self, me: Any, m: Any, s: Any) -> Any: ...

    check_signatures(Short)


PROCESSES = "    def processes(self):\n        return {}\n\n    def initial"
#: A correct part of the model, a faulty version, and the error message.
ODD = [
    (
        NEXT,
        PROCESSES.format("(Id('n', 1), Id('n', 1))"),
        "return a tuple of distinct ids",
    ),
    (NEXT, PROCESSES.format("()"), "returned (): return a tuple of distinct ids"),
    (NEXT, PROCESSES.format("('a', 'b')"), "returned ('a', 'b'): return a tuple of distinct ids"),
    (NEXT, PROCESSES.format("None"), "returned None: return a tuple of distinct ids"),
    ("when=lambda s: s.holds", "when=5", "the guard (when) of Ring.pass_on is 5"),
    ("limit=lambda self, s: s.passed < self.rounds", "limit=5", "the limit of Ring.pass_on is 5"),
    ("rounds: int = 1", "nodes: int = 'a'", "the default of nodes: 'a' is not an integer"),
    (
        "rounds: int = 1",
        "nodes: int = 0",
        "the default of nodes: 0 is not an integer of at least 1",
    ),
    ('note="holds the token"', "note=5", "has the note 5: use a string"),
]


@pytest.mark.parametrize(("right", "wrong", "message"), SLIPS)
def test_a_wrong_signature_is_reported_at_load_time(
    command: Command, tmp_path: Path, right: str, wrong: str, message: str
) -> None:
    ring = write_model(tmp_path, (right, wrong))
    assert command("show", ring) == 75
    assert message in command.err
    lines = (tmp_path / "ring.py").read_text().splitlines()
    first = wrong.partition("\n")[0]
    near = [at for at, line in enumerate(lines, 1) if first in line or "class Ring" in line]
    # A decorator counts as the first line of its method, and of its class.
    places = [f"{tmp_path / 'ring.py'}:{at - above}: " for at in near for above in (0, 1)]
    assert any(place in command.err for place in places)


PROPERTY = """\
from splitbrain.spec.properties import history, invariant, reachable, step


{declared}


@frozen
class Ring("""


@pytest.mark.parametrize(
    ("declared", "message"),
    [
        (
            '@invariant()\ndef p(views, more):\n    """It is."""',
            "property p takes (views, more), but is called with (views)",
        ),
        (
            '@step()\ndef p(after, before):\n    """It is."""',
            "takes (after, before), but is called with (before, after): arguments are passed",
        ),
        (
            "@history(0)\ndef h(after, before, seen): ...",
            "takes (after, before, seen), but is called with (seen, before, after): arguments are"
            " passed",
        ),
        ('@step()\ndef p(views):\n    """It is."""', "but is called with (before, after)"),
        ("@history([])\ndef h(seen, before, after): ...", "[] of type list cannot be part of"),
        ("@history(0)\ndef h(seen, after): ...", "history h takes (seen, after), but is called"),
        (
            '@invariant(folds=[len])\ndef p(views, n):\n    """It is."""',
            "is not a history: decorate",
        ),
        ('@invariant(about=len)\ndef p(views):\n    """It is."""', "about takes a property made"),
    ],
)
def test_a_wrong_property_signature_is_reported_at_its_declaration(
    command: Command, tmp_path: Path, declared: str, message: str
) -> None:
    made = PROPERTY.format(declared=declared)
    assert command("check", write_model(tmp_path, ("@frozen\nclass Ring(", made))) == 75
    assert message in command.err
    assert f"{tmp_path / 'ring.py'}:" in command.err


def test_properties_must_be_a_tuple(command: Command, tmp_path: Path) -> None:
    listed = "properties = (one_leader, terms_never_fall, a_leader_is_elected)"
    ring = write_model(tmp_path, (listed, "properties = one_leader"))
    for name in ("check", "show"):
        assert command(name, ring) == 75
        assert "write a tuple, (one, two)" in command.err
    ring = write_model(tmp_path, (listed, "properties = (one_leader, one_leader)"))
    assert command("check", ring) == 75
    assert "Ring lists the property one_leader twice" in command.err


@pytest.mark.ci
def test_the_installed_models_can_be_called() -> None:
    for model in installed():
        check_signatures(model.protocol)


@pytest.mark.ci
@pytest.mark.parametrize(("right", "wrong", "message"), ODD)
def test_a_malformed_model_is_not_an_internal_error(
    command: Command, tmp_path: Path, right: str, wrong: str, message: str
) -> None:
    assert command("check", write_model(tmp_path, (right, wrong))) == 75
    assert message in command.err + command.out
