"""Compares the translation of written proofs with Python, on random programs."""

from collections import Counter
from random import Random

import attrs
import pytest

from splitbrain import Envelope
from splitbrain.proofs import RefusedError, validation
from splitbrain.proofs.trusted import paths
from splitbrain.proofs.trusted.encoding import encode
from splitbrain.proofs.validation import Validator
from splitbrain.proofs.walks import Move, WalkState
from splitbrain.semantics.calls.invoke import Effect
from tests.proofs import test_differential as basic
from tests.proofs.extended_programs import delivery_program
from tests.proofs.support import load

INPUTS = 6
PAIRS = [(number, name) for number in (0, 1, 2) for name in "ab"]
SEEDS = [
    range(3),
    pytest.param(range(3, 15), marks=pytest.mark.release),
    *(pytest.param(range(at, at + 100), marks=pytest.mark.soak) for at in range(100, 500, 100)),
]
pytestmark = pytest.mark.filterwarnings("ignore::SyntaxWarning")


@pytest.fixture(autouse=True)
def little_effort(monkeypatch):
    """A program that is slow to translate or to compare is refused, as in a proof."""
    monkeypatch.setattr(paths, "MAX_PATHS", 600)
    monkeypatch.setattr(validation, "EFFORTS", (1_000_000,))


def random_state(module, id, ids, random, names):
    """names: the strings that `name` can have. No other one is reachable."""
    boxes = [module.Box(term, random.choice((None, *ids))) for term in (0, 1, 2)]
    return attrs.evolve(
        basic.random_state(module, id, ids, random),
        name=random.choice(names),
        pair=random.choice((None, *PAIRS)),
        pairs=frozenset(random.sample(PAIRS, random.randint(0, 3))),
        box=random.choice((None, *boxes)),
        boxes=frozenset(random.sample(boxes, random.randint(0, 2))),
    )


def random_move(module, model, random):
    """Call the handler on a random input. Returns None if that is not a step."""
    ids = model.processes()
    pick = random.choice
    state = random_state(module, pick(ids), ids, random, "ab")
    message = module.Ask(pick(basic.NUMBERS), pick((None, *ids)), pick((None, *PAIRS)))
    envelope = Envelope(pick(ids), state.id, message)
    update = module.collected.update
    try:
        outcome = model.ask(state, message, envelope.src)
        earlier = update(frozenset(), None, random_state(module, pick(ids), ids, random, "ab"))
        seen = update(earlier, None, state)
        after = WalkState((outcome.state,), frozenset(), (), (update(seen, state, outcome.state),))
    except ArithmeticError, AttributeError, LookupError, TypeError, ValueError:
        return None
    if any(send.dst not in ids for send in outcome.sends):
        return None
    sends = tuple(Envelope(state.id, send.dst, send.message) for send in outcome.sends)
    before = WalkState((state,), frozenset(), (), (seen,))
    effect = Effect(outcome.state, sends)
    return Move("deliver", None, state.id, envelope.src, envelope, effect, before, after)


def compare_steps(folder, seed):
    random = Random(seed)
    counts = Counter(programs=1)
    text = delivery_program(random)
    module = load(folder, text)
    model = module.Subject(nodes=random.randint(2, 5))
    moves = [*filter(None, (random_move(module, model, random) for _ in range(4 * INPUTS)))]
    try:
        encoding = encode(model, module.anything, write_back=False, is_extended=True)
    except RefusedError:
        return counts + Counter(refused=1)
    validator = Validator(encoding, model.processes())
    for move in moves[:INPUTS]:
        is_allowed = validator.allows(move)
        if validator.has_given_up:
            return counts + Counter(refused=1)
        assert is_allowed, f"seed {seed}: {move}\n{text[text.index('def ask') :]}"
        counts["steps"] += 1
        # The history is exact: the property may be false for a larger or a smaller one.
        if move.after.history != (frozenset(),):
            forged = move._replace(after=move.after._replace(history=(frozenset(),)))
            assert not validator.allows(forged), f"seed {seed}"
    return counts


@pytest.mark.release
@pytest.mark.parametrize("seeds", SEEDS, ids=str)
def test_the_extended_translation_includes_every_real_step(tmp_path, seeds):
    counts = sum((compare_steps(tmp_path, seed) for seed in seeds), Counter())
    print(dict(counts))
    assert counts["refused"] <= counts["programs"] / 2
    assert counts["steps"] >= 2 * counts["programs"]
