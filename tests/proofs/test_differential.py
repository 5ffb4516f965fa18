"""Compares the translation of random programs with their execution on random inputs."""

from collections import Counter
from random import Random

import attrs
import pytest

from splitbrain import Envelope
from splitbrain.proofs import RefusedError
from splitbrain.proofs.trusted.encoding import encode
from splitbrain.proofs.validation import Validator
from splitbrain.proofs.walks import Move, WalkState
from splitbrain.semantics.calls.invoke import Effect
from tests.proofs.programs import program, property_program
from tests.proofs.support import load

INPUTS = 6
NUMBERS = (-1, 0, 1, 2, 3)
pytestmark = pytest.mark.filterwarnings("ignore::SyntaxWarning")


def random_state(module, id, ids, random):
    pick = random.choice
    return module.State(
        id=id,
        term=pick(NUMBERS),
        last=pick((None, *NUMBERS)),
        flag=pick((False, True)),
        who=pick((None, *ids)),
        role=pick(list(module.Role)),
        peers=frozenset(random.sample(ids, random.randint(0, len(ids)))),
        terms=frozenset(random.sample(NUMBERS, random.randint(0, 2))),
        log=tuple(random.choices(NUMBERS, k=random.randint(0, 3))),
    )


def random_move(module, model, random):
    """Call the handler on a random input. Returns None if that is not a step."""
    ids = model.processes()
    pick = random.choice
    state = random_state(module, pick(ids), ids, random)
    envelope = Envelope(pick(ids), state.id, module.Ask(pick(NUMBERS), pick((None, *ids))))
    try:
        outcome = model.ask(state, envelope.message, envelope.src)
    except ArithmeticError, AttributeError, LookupError, TypeError, ValueError:
        return None
    if any(send.dst not in ids for send in outcome.sends):
        return None
    sends = tuple(Envelope(state.id, send.dst, send.message) for send in outcome.sends)
    before, after = (WalkState((each,), frozenset(), ()) for each in (state, outcome.state))
    effect = Effect(outcome.state, sends)
    return Move("deliver", None, state.id, envelope.src, envelope, effect, before, after)


def compare(folder, seed):
    """Assert that real steps of one program are in its translation, and count the tested steps."""
    random = Random(seed)
    counts = Counter(programs=1)
    text = program(random)
    module = load(folder, text)
    models = [module.Subject(nodes=nodes) for nodes in random.sample(range(2, 8), 2)]
    moves = [(m, random_move(module, m, random)) for m in models for _ in range(4 * INPUTS)]
    moves = [pair for pair in moves if pair[1]]
    try:
        encoding = encode(module.Subject(), module.anything, False) if moves else None
    except RefusedError:
        return counts + Counter(refused=1)
    for model, move in random.sample(moves, min(INPUTS, len(moves))):
        validator = Validator(encoding, model.processes())
        assert validator.allows(move), (
            f"seed {seed}, {model}: {move}\n{text[text.index('def ask') :]}"
        )
        counts["steps"] += 1
    if moves:
        # A translation that allows everything would pass the test above.
        (after,) = move.after.locals
        forged = move.after._replace(locals=(attrs.evolve(after, second=not after.second),))
        counts["forged"] += 1
        counts["rejected"] += not validator.allows(move._replace(after=forged))
    return counts


@pytest.mark.release
@pytest.mark.parametrize(
    "seeds",
    [
        range(8),
        pytest.param(range(8, 40), marks=pytest.mark.release),
        *(pytest.param(range(at, at + 100), marks=pytest.mark.soak) for at in range(100, 600, 100)),
    ],
    ids=str,
)
def test_the_translation_includes_every_real_step(tmp_path, seeds):
    counts = sum((compare(tmp_path, seed) for seed in seeds), Counter())
    print(dict(counts))
    assert counts["refused"] <= counts["programs"] / 4
    assert counts["steps"] >= 3 * counts["programs"]
    assert counts["rejected"] >= counts["forged"] / 3


def holds_in_python(module, model, states, notes):
    """Whether the property returns True. None stands for an error that a proof's scope excludes."""
    try:
        return module.checked.function(tuple(map(model.view, states))) is True
    except AttributeError, TypeError:
        return None if notes.well_typed else False
    except ArithmeticError, AssertionError, LookupError, ValueError:
        return False


def compare_property(folder, seed):
    """Count the random states by their result in Python, and by whether the goal is false in them."""
    random = Random(seed)
    counts = Counter()
    module = load(folder, property_program(random))
    try:
        encoding = encode(module.Subject(), module.checked, False)
    except RefusedError:
        return counts
    for _ in range(INPUTS):
        model = module.Subject(nodes=random.randint(2, 3))
        ids = model.processes()
        state = WalkState(
            tuple(random_state(module, id, ids, random) for id in ids), frozenset(), ()
        )
        holds = holds_in_python(module, model, state.locals, encoding.notes)
        if holds is None:
            continue
        is_detected = Validator(encoding, ids).detects_violation(state)
        counts["holds" if holds else "fails", is_detected] += 1
    return counts


@pytest.mark.parametrize(
    "seeds",
    [
        range(10),
        pytest.param(range(10, 50), marks=pytest.mark.release),
        *(pytest.param(range(at, at + 200), marks=pytest.mark.soak) for at in range(100, 700, 200)),
    ],
    ids=str,
)
def test_the_goal_is_false_if_python_raises_or_rejects(tmp_path, seeds):
    results = {seed: compare_property(tmp_path, seed) for seed in seeds}
    counts = sum(results.values(), Counter())
    print(dict(counts))
    assert [seed for seed in seeds if results[seed]["fails", False]] == []
    assert counts["fails", True] >= len(seeds)
    # A goal that is always false would pass the tests above.
    assert counts["holds", False] > counts["holds", True]
