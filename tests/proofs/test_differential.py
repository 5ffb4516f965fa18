"""Compares the translation of random programs with what Python does on random inputs."""

from collections import Counter
from random import Random

import attrs
import pytest

from splitbrain import Envelope
from splitbrain.proofs import RefusedError
from splitbrain.proofs.trusted.encoding import encode
from splitbrain.proofs.validation import Validator
from splitbrain.proofs.walks import Move, State
from splitbrain.semantics.invoke import Effect
from tests.proofs.programs import program
from tests.proofs.support import load

INPUTS = 6
pytestmark = pytest.mark.filterwarnings("ignore::SyntaxWarning")


def random_move(module, model, random):
    """Call the handler on a random input. Returns None if that is not a step."""
    ids, pick = model.processes(), random.choice
    numbers = (-1, 0, 1, 2, 3)
    state = module.State(
        id=pick(ids),
        term=pick(numbers),
        last=pick((None, *numbers)),
        flag=pick((False, True)),
        who=pick((None, *ids)),
        role=pick(list(module.Role)),
        peers=frozenset(random.sample(ids, random.randint(0, len(ids)))),
        terms=frozenset(random.sample(numbers, random.randint(0, 2))),
        log=tuple(random.choices(numbers, k=random.randint(0, 3))),
    )
    envelope = Envelope(pick(ids), state.id, module.Ask(pick(numbers), pick((None, *ids))))
    try:
        outcome = model.ask(state, envelope.message, envelope.src)
    except (ArithmeticError, AttributeError, LookupError, TypeError, ValueError):
        return None
    if any(send.dst not in ids for send in outcome.sends):
        return None
    sends = tuple(Envelope(state.id, send.dst, send.message) for send in outcome.sends)
    before, after = (State((each,), frozenset(), ()) for each in (state, outcome.state))
    effect = Effect(outcome.state, sends)
    return Move("deliver", None, state.id, envelope.src, envelope, effect, before, after)


def compare(folder, seed):
    """Assert that real steps of one program are in its translation, and count what was tested."""
    random, counts = Random(seed), Counter(programs=1)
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


@pytest.mark.parametrize(
    "seeds",
    [
        range(8),
        pytest.param(range(8, 20), marks=pytest.mark.extended),
        *(pytest.param(range(at, at + 100), marks=pytest.mark.slow) for at in range(100, 600, 100)),
    ],
    ids=str,
)
def test_the_translation_includes_what_python_does(tmp_path, seeds):
    counts = sum((compare(tmp_path, seed) for seed in seeds), Counter())
    print(dict(counts))
    assert counts["refused"] <= counts["programs"] / 4
    assert counts["steps"] >= 3 * counts["programs"]
    assert counts["rejected"] >= counts["forged"] / 3
