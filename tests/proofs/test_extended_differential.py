"""Compares the translations of written proofs and of quiescence with Python, on random programs."""

from collections import Counter
from itertools import permutations
from random import Random

import attrs
import pytest

from splitbrain import Budget, Envelope, Environment
from splitbrain.errors import CallError, ModelError
from splitbrain.proofs import RefusedError, validation
from splitbrain.proofs.at_rest.validation import RestValidator
from splitbrain.proofs.trusted import paths
from splitbrain.proofs.trusted.encoding import encode
from splitbrain.proofs.trusted.quiescence import encode_rest
from splitbrain.proofs.validation import Validator
from splitbrain.proofs.walks import Move, WalkState
from splitbrain.semantics.calls.invoke import Effect
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.system import System
from splitbrain.semantics.world import World
from tests.proofs import test_differential as basic
from tests.proofs.extended_programs import delivery_program, poll_program
from tests.proofs.programs import property_program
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


def compare_idleness(folder, seed):
    random = Random(seed)
    counts = Counter(programs=1)
    text = poll_program(random)
    module = load(folder, text)
    model = module.Subject(nodes=random.randint(2, 4))
    environment = Environment(network=random.choice(["bag", "set"]))
    try:
        encoding = encode_rest(model, module.anything_at_rest, environment)
    except RefusedError:
        return counts + Counter(refused=1)
    system = System(model, environment)
    validator = RestValidator(encoding, system)
    ids = model.processes()
    for _ in range(INPUTS):
        states = [random_state(module, id, ids, random, "a") for id in ids]
        for name, allowed in (("pair", [None, (1, "b")]), ("box", [None, module.Box(0)])):
            states = [attrs.evolve(s, **{name: random.choice(allowed)}) for s in states]
        down = frozenset(id for id in ids if random.random() < 0.15)
        blocked = frozenset(pair for pair in permutations(ids, 2) if random.random() < 0.15)
        states = [module.State(s.id) if s.id in down else s for s in states]
        locals_ = tuple(map(system.model_cache.value, states))
        state = ClusterState(locals_, (), World(Budget(), down, blocked=blocked))
        where = f"seed {seed}: {state}\n{text[text.index('def look') :]}"
        try:
            moves = system.spontaneous(state, limited=False)
        except CallError, ModelError:
            continue
        idle = validator.idle_activities(state)
        assert validator.allows_idle(state, idle), where
        counts["idle"] += len(idle)
        for activity in set(encoding.idle) - set(idle):
            counts["active"] += 1
            counts["excluded"] += not validator.allows_idle(state, [activity])
        # Whatever a handler writes must fit the fields that are still tracked.
        for _, after in moves[:2]:
            assert validator.allows_idle(after, []), where
    return counts


@pytest.mark.parametrize("seeds", SEEDS, ids=str)
def test_a_poll_without_an_effect_is_idle_in_the_translation(tmp_path, seeds):
    counts = sum((compare_idleness(tmp_path, seed) for seed in seeds), Counter())
    print(dict(counts))
    assert counts["refused"] <= counts["programs"] / 2
    assert counts["idle"] >= 3 * counts["programs"]
    # A translation in which everything is idle would pass the tests above.
    assert counts["excluded"] >= counts["active"] / 3


AT_REST = {
    "import Id,": "import at_rest, request, Id,",
    "@invariant(over=": "@at_rest(over=",
    "    def view(": (
        "    @request()\n    def change(self, s): return Outcome(State(s.id))\n    def view("
    ),
}


def compare_violations(folder, seed):
    """Count the random states by their result in Python, and by whether the solver sees a violation."""
    random = Random(seed)
    counts = Counter()
    text = property_program(random)
    for old, new in AT_REST.items():
        text = text.replace(old, new)
    module = load(folder, text)
    model = module.Subject(nodes=random.randint(2, 3))
    try:
        encoding = encode_rest(model, module.checked, Environment())
    except RefusedError:
        return counts
    validator = RestValidator(encoding, System(model, Environment()))
    ids = model.processes()
    for _ in range(INPUTS):
        states = tuple(basic.random_state(module, id, ids, random) for id in ids)
        holds = basic.holds_in_python(module, model, states, encoding.notes)
        if holds is None:
            continue
        is_detected = validator.detects_violation(ClusterState(states, (), World(Budget())))
        counts["holds" if holds else "fails", is_detected] += 1
    return counts


@pytest.mark.release
@pytest.mark.parametrize("seeds", [range(10), *SEEDS[2:]], ids=str)
def test_a_property_at_rest_is_violated_if_python_raises_or_rejects(tmp_path, seeds):
    results = {seed: compare_violations(tmp_path, seed) for seed in seeds}
    counts = sum(results.values(), Counter())
    print(dict(counts))
    assert [seed for seed in seeds if results[seed]["fails", False]] == []
    assert counts["fails", True] >= len(seeds)
