"""A diagram marks the processes and the steps of the conflicting values, and no others."""

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain.runs.explanations.culprits import mentioned
from splitbrain.traces.diagrams.legend import used_marks
from splitbrain.traces.wording.story import story

NAMES = ("n1", "n2", "n3")


@pytest.mark.parametrize(
    ("reason", "names"),
    [
        ("n1 and n2 both lead.", ("n1", "n2")),
        ("n1's vote is not n3's", ("n1", "n3")),
        ("n2 commits (n1, 1) as Value(deps={(n3, 1)})", ("n2",)),
        ("n3.1 and 'from n1' are chosen by n2", ("n2",)),
    ],
)
def test_a_name_inside_a_value_is_no_mention(reason, names):
    assert mentioned(reason, NAMES) == names


@frozen
class Learner:
    id: sb.Id
    learned: object
    count: int = 0


def learning(empty, add, values, prop):
    """A model in which each timeout adds the next of the values of its process."""

    @frozen
    class Learning(sb.Protocol):
        properties = (prop,)

        def initial(self, id):
            return Learner(id, empty)

        @sb.timeout(when=lambda s: s.count < len(values.get(str(s.id), ())))
        def learn(self, s):
            learned = add(s.learned, values[str(s.id)][s.count])
            return sb.Outcome(evolve(s, learned=learned, count=s.count + 1))

    return sb.Simulation(Learning())


@pytest.mark.parametrize(
    ("empty", "add"),
    [
        (frozenset(), lambda learned, value: learned | {value}),
        ((), lambda learned, value: (*learned, value)),
        (sb.FrozenDict(), lambda learned, value: learned.set(value, True)),
    ],
    ids=["set", "tuple", "map"],
)
def test_both_steps_are_marked_if_one_process_writes_both_values(empty, add):
    @sb.invariant()
    def decides_once(nodes):
        """No process learns both outcomes."""
        return not any("commit" in node.learned and "abort" in node.learned for node in nodes)

    run = learning(empty, add, {"n1": ["hello", "commit", "again", "abort"]}, decides_once)
    for _ in range(4):
        run.timeout("n1")
    assert story(run.trace()).deciding() == {2, 4}


@pytest.mark.parametrize("reason", ["the command of n1 has two values", "(n1, n3) has two values"])
def test_a_short_run_rings_those_that_disagree_if_its_reason_names_others(reason):
    @sb.invariant()
    def agreement(nodes):
        """All learn the same outcome."""
        outcomes = {value for node in nodes for value in node.learned} - {"later"}
        return len(outcomes) < 2 or reason

    values = {"n2": ["commit", "later"], "n3": ["abort"]}
    run = learning(frozenset(), lambda learned, value: learned | {value}, values, agreement)
    for lane in ("n2", "n2", "n3"):
        run.timeout(lane)
    told = story(run.trace())
    assert told.culprits == ("n2", "n3")
    assert used_marks(told)["ring"] == "has a conflicting value"
    # The second step of n2 is its last change, but writes no conflicting value.
    assert told.deciding() == {1, 3}


@pytest.mark.parametrize(
    ("empty", "add"),
    [
        (frozenset(), lambda seen, value: seen | {value}),
        ((), lambda seen, value: seen if value in seen else (*seen, value)),
        (sb.FrozenDict(), lambda seen, value: seen.set(value, True)),
    ],
    ids=["set", "tuple", "map"],
)
def test_the_steps_that_add_conflicting_values_to_a_history_are_marked(empty, add):
    @sb.history(empty)
    def published(seen, before, after):
        # Each second step publishes the value that the step before it has written.
        return seen if after.count % 2 else add(seen, after.learned)

    @sb.invariant(folds=[published])
    def decides_once(nodes, published):
        return not ("commit" in published and "abort" in published)

    values = {"n1": ["commit", "commit", "hello", "hello", "abort", "abort"]}
    run = learning("", lambda _, value: value, values, decides_once)
    for _ in range(6):
        run.timeout("n1")
    trace = run.trace()
    additions = {step: text for step, _, text in trace.explanation.changes if "history" in text}
    assert [*additions] == [2, 6]
    assert "commit" in additions[2]
    assert 4 not in story(trace).deciding()
