"""`refines`: published counts, a naive oracle on random pairs, and the options that it can meet."""

from itertools import product
from pathlib import Path
from random import Random

import pytest
from attrs import evolve, frozen

from splitbrain import Id, Outcome, Protocol, Simulation, check, history, meet, refines, timeout
from splitbrain.errors import ModelError
from splitbrain.loading.registry import find
from splitbrain.models.paxos import bugs
from splitbrain.models.paxos.model import Paxos
from splitbrain.spec.specifications.state_text import hidden_difference
from splitbrain.traces.render import render

EXAMPLES = Path(__file__).parents[2] / "examples"
TWO_PHASE = str(EXAMPLES / "transaction_commit.py")


@frozen
class Cell:
    id: Id
    value: int = 0


@history(0)
def last_written(seen, before, after):
    return after.value


class Pair:
    """A random model of two cells, and a specification that is nearly its image."""

    def __init__(self, seed):
        random = Random(seed)
        self.alone = {value: random.sample(range(3), random.randrange(2)) for value in range(3)}
        self.joint = {
            v: (random.randrange(3), random.randrange(3)) for v in product(range(3), repeat=2)
        }
        size = random.choice((1, 4, 4, 9))
        self.image = {key: random.randrange(size) for key in product(range(5), range(3))}
        self.edges = {edge for edge in product(range(size), repeat=2) if random.random() < 0.93}
        self.starts = [state for state in range(size) if random.random() < 0.9]

    def initial(self):
        return self.starts

    def steps(self, state):
        return [(f"to {new}", new) for old, new in sorted(self.edges) if old == state]

    def successors(self, a, b, last):
        for x, y in (a, b), (b, a):
            for p, q in [*((new, y) for new in self.alone[x]), self.joint[x, y]]:
                # The peer's change reaches a history second, so the views do not determine it.
                yield p, q, q if q != y else p if p != x else last

    def expected(self):
        def mapped(state):
            return self.image[state[0] + state[1], state[2]]

        level = {(0, 0, 0)}
        seen = set()
        depth = 0
        if mapped((0, 0, 0)) not in self.starts:
            return "violated", 0
        while level:
            seen = seen | level
            depth = depth + 1
            steps = {(old, new) for old in level for new in self.successors(*old)}
            if any(a != b and (a, b) not in self.edges for a, b in (map(mapped, s) for s in steps)):
                return "violated", depth
            level = {new for _, new in steps} - seen
        return "holds" if len({*map(mapped, seen)}) > 1 else "vacuous", None


def random_pair(model):
    return Pair(model.seed)


def image(views, last, spec):
    return spec.image[sum(view.value for view in views), last]


@frozen
class Cells(Protocol):
    nodes: int = 2
    seed: int = 0
    properties = (refines(random_pair, image, folds=[last_written]),)

    def initial(self, id):
        return Cell(id)

    def symmetric(self):
        return (self.processes(),)

    @timeout()
    def change(self, s):
        return tuple(Outcome(evolve(s, value=value)) for value in Pair(self.seed).alone[s.value])

    @meet()
    def exchange(self, s, t):
        mine, theirs = Pair(self.seed).joint[s.value, t.value]
        return Outcome(evolve(s, value=mine), t=evolve(t, value=theirs))


@pytest.mark.release
@pytest.mark.parametrize(("engine", "symmetry"), [*product(("table", "reference"), (True, False))])
def test_random_pairs_agree_with_a_naive_search(engine, symmetry):
    results = set()
    for seed in range(40):
        (result,) = check(Cells(seed=seed), engine=engine, symmetry=symmetry).report.results
        results.add(found := (result.verdict, result.run and len(result.run) - 1))
        assert found == Pair(seed).expected(), seed
    assert results > {("holds", None), ("vacuous", None), ("violated", 0), ("violated", 2)}


@pytest.mark.release
@pytest.mark.parametrize(("nodes", "states"), [(3, 288), (6, 50_816)])
def test_two_phase_commit_has_the_published_counts(nodes, states):
    report = check(find(TWO_PHASE).protocol(nodes=nodes), reduce=False)
    assert (report.verdict, report.distinct) == ("holds", states)


@pytest.mark.release
@pytest.mark.parametrize(
    "options", ["", "--reduce", "--search dfs", "--search random", "--search hunt"]
)
def test_a_counterexample_has_the_abstract_actions_and_replays(options, command, tmp_path):
    trace = tmp_path / "run.trace"
    assert command("check", TWO_PHASE, "--set", "missing=1", *options.split(), "--out", trace) == 12
    assert "rejects the change rm" in command.out and "it allows rm" in command.out
    assert ("not applied: deferred-replies" in command.out) == (options == "--reduce")
    assert command("replay", trace, "--model", TWO_PHASE) == 0
    steps = Simulation.from_trace(trace, find(TWO_PHASE)).trace().steps
    assert sum(step.action.action.endswith(" prepares") for step in steps[1:]) >= 2


@pytest.mark.parametrize("options", [{}, {"search": "hunt"}, {"search": "dfs", "go_on": True}])
def test_a_wrong_initial_state_is_a_counterexample_without_steps(options):
    seed = next(seed for seed in range(99) if Pair(seed).expected() == ("violated", 0))
    (trace,) = check(Cells(seed=seed), **options).traces.values()
    assert trace.length == 0 and "cannot start in" in trace.reason
    assert Simulation.from_trace(trace, Cells).violations == {trace.property: trace.reason}


@pytest.mark.release
def test_a_resumed_search_is_not_vacuous(tmp_path):
    model = find(TWO_PHASE).protocol()
    assert check(model, checkpoint=tmp_path, depth=10).verdict == "undetermined"
    assert check(model, resume=tmp_path).verdict == "holds"


def test_paxos_refines_voting_and_consensus():
    check(Paxos(), properties=("refines_voting", "refines_consensus"), reduce=True).assert_holds()
    broken = check(bugs.BreaksPromise(), properties=("refines_voting",))
    assert "Voting rejects the change votes +(a" in broken.traces["refines_voting"].reason
    disjoint = Paxos(nodes=2, phase1_quorums="1", phase2_quorums="1")
    assert check(disjoint, properties=("refines_consensus",)).verdict == "violated"


def test_a_hunt_finds_the_forgotten_vote_at_the_crash(command):
    server = EXAMPLES / "implementations/server.py"
    options = "--search", "hunt", "--walks", 200, "--workers", 1, "--property", "refines_election"
    (result,) = command.json("check", server, *options)["properties"]
    assert result["trace_length"] <= 3 and "a vote may change only" in result["reason"]


@pytest.mark.parametrize(
    ("arguments", "error"),
    [
        ((object(), len), "needs initial"),
        ((Pair, image), "the mapping of"),
        ((lambda m: 0, len), "name="),
    ],
)
def test_a_wrong_declaration_is_an_error(arguments, error):
    with pytest.raises(ModelError, match=error):
        refines(*arguments)


@pytest.mark.parametrize("rule", [{"allows": lambda *_: 1}, {"steps": lambda *_: [(0, 1)]}])
def test_a_specification_with_invalid_results_never_holds(rule):
    spec = type("Spec", (), {"initial": lambda self: [0], **rule})

    @frozen
    class Model(Cells):
        properties = (refines(spec, lambda views: views[0].value),)

    assert check(Model()).report.exit_code == 75


class Semaphore:
    def __init__(self, permits=2):
        self.permits = permits

    def initial(self):
        yield 0

    def steps(self, taken):
        if taken != self.permits:
            yield "take", taken + 1


def taken(views):
    return sum(view.value for view in views)


def greedy(spec, mapping=taken):
    """Each of three nodes takes a permit."""

    @frozen
    class Greedy(Protocol):
        properties = (refines(spec, mapping, name="refined"),)

        def initial(self, id):
            return Cell(id)

        @timeout()
        def take(self, s):
            return Outcome(evolve(s, value=1))

    return Greedy()


@pytest.mark.parametrize(
    ("spec", "exit_code"),
    [
        (Semaphore, 12),
        (lambda lax=False: Semaphore(3 if lax else 2), 12),
        (lambda model="strict": Semaphore(2 if model == "strict" else 3), 12),
        (lambda m: Semaphore(m.nodes), 0),
        (lambda m: Semaphore(evolve(m, nodes=2).nodes), 12),
        (lambda *args: Semaphore(args[0].nodes), 0),
        (lambda model=None: Semaphore(model.nodes if model else 2), 0),
        (lambda spare=1, *, model: Semaphore(model.nodes - spare), 12),
        (lambda permits: Semaphore(permits=permits), 75),
    ],
)
def test_the_model_never_stands_in_for_another_argument(spec, exit_code):
    assert check(greedy(spec)).report.exit_code == exit_code


@pytest.mark.parametrize(
    ("spec", "mapping", "error"),
    [
        (lambda lax: Semaphore(3 if lax else 2), taken, "got the model as `lax`"),
        (lambda limit=None: 0, taken, "unclear whether"),
        (lambda model, permits: 0, taken, "needs model and permits"),
        (Semaphore, lambda views, lax=False, spec=None: 0, "`lax` would get the value of `spec`"),
    ],
)
def test_an_ambiguous_call_is_refused(spec, mapping, error):
    with pytest.raises(ModelError, match=error):
        check(greedy(spec, mapping))


@pytest.mark.parametrize(
    ("mapping", "text"),
    [
        (lambda views: str(taken(views)), "returns str('0'), and the specification has int(0)"),
        (
            lambda views: "1" if taken(views) else 0,
            "returns str('1'), and the specification has int(1)",
        ),
        (lambda views: "0" if taken(views) else 0, "int(0) → str('0')"),
    ],
)
def test_states_that_print_alike_show_their_types(mapping, text):
    assert text in check(greedy(Semaphore, mapping)).traces["refined"].reason


def test_a_hidden_difference_is_found_in_keys_and_containers():
    assert "Id(n1)" in hidden_difference({Id("n", 1): 0, "x": 1}, [{"x": 1, "n1": 0}])
    assert "list(int(1))" in hidden_difference([1], [(1,)])
    assert not hidden_difference((1, 2), [(2, 1)])


@pytest.mark.release
@pytest.mark.parametrize("search", ["bfs", "dfs", "random", "hunt"])
def test_a_search_from_a_run_finds_a_violation(search, command, tmp_path):
    simulation = Simulation(find(TWO_PHASE).protocol(missing=1))
    simulation.timeout("rm1", "prepare")
    render(simulation.trace(), tmp_path / "start.trace")
    files = "--from", tmp_path / "start.trace", "--out", tmp_path / "found.trace"
    assert command("check", TWO_PHASE, "--search", search, *files) == 12
    assert "rejects the change" in command.out
    assert command("replay", tmp_path / "found.trace", "--model", TWO_PHASE) == 0
