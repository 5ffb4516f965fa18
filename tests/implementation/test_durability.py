"""`committed_entries_are_durable` in an adapter that declares its voters."""

import pytest
from attrs import frozen

from splitbrain import Implementation, Recovery, Simulation, check, ids, request
from splitbrain.errors import ModelError
from splitbrain.properties.replication import committed_entries_are_durable
from splitbrain.properties.views.logs import LogView
from splitbrain.traces.render import render

ENTRY = (1, "write")


@frozen(kw_only=True, slots=False)
class MemberView(LogView):
    #: The numbers of the voters. "12 34" is a joint configuration.
    voters: str


def voter_sets(view):
    return [{f"n{digit}" for digit in word} for word in view.voters.split()]


class Hasty(Implementation):
    """n1 commits a write without replicating it, which is correct only if it is the sole voter."""

    voters: str = "1"

    properties = (committed_entries_are_durable,)
    recovery = Recovery(voters=voter_sets)

    def __init__(self, id, peers, disk, send):
        self.log = disk.setdefault("log", [])

    @request(when=lambda self: self.id == "n1")
    def put(self):
        self.log.append(ENTRY)

    def view(self):
        committed = set(enumerate(self.log, 1))
        return MemberView(id=self.id, log=self.log, committed=committed, voters=self.voters)


class Undeclared(Hasty):
    recovery = None


def verdict_after(*states):
    """Each state is the voters that all five nodes know, and the nodes with the committed entry."""
    [prop] = Hasty.model().properties
    histories = [fold.initial for fold in prop.folds]
    views = {}
    for voters, holders in states:
        for id in ids("n", 5):
            log = (ENTRY,) if str(id.number) in holders else ()
            view = MemberView(id=id, log=log, committed=frozenset(enumerate(log, 1)), voters=voters)
            for index, fold in enumerate(prop.folds):
                histories[index] = fold.update(histories[index], views.get(id), view)
            views[id] = view
    return prop.function(tuple(views.values()), *histories)


DURABLE = {
    "majority of the voters": [("123", "12")],
    "both halves of a joint configuration": [("123 345", "134")],
    "voters added later": [("1", "1"), ("12", "1"), ("123", "1")],
    "joint configuration entered later": [("123", "12"), ("123 345", "12")],
    "commit and change in one step": [("1", ""), ("12", "1")],
    "removed nodes discard their logs": [("123", "12"), ("345", "1234"), ("345", "34")],
    "no known voters, and a majority of all": [("", "123")],
}
NOT_DURABLE = {
    "learners are no substitute": [("123", "145")],
    "half of the voters": [("1234", "12")],
    "one half of a joint configuration": [("123 345", "123")],
    "a configuration that ended before the entry": [("1", ""), ("123", ""), ("123", "1")],
    "lost later": [("123", "12"), ("123", "")],
    "no known voters, and a minority of all": [("", "12")],
}


@pytest.mark.parametrize("name", DURABLE)
def test_an_entry_on_a_quorum_is_durable(name):
    assert verdict_after(*DURABLE[name]) is True


@pytest.mark.parametrize("name", NOT_DURABLE)
def test_an_entry_without_a_quorum_is_a_violation(name):
    assert verdict_after(*NOT_DURABLE[name]).startswith("entry 1 of term 1 is committed")


def test_the_reason_names_the_voters():
    reason = verdict_after(("12 34", "12"))
    assert reason.endswith("only n1 and n2 have it; the voters are {n1, n2} jointly with {n3, n4}")


def test_a_sole_voter_needs_no_learner(monkeypatch):
    monkeypatch.setattr("splitbrain.implementation.stepping.key_test.LEAST_STEPS", 10)
    assert check(Hasty.model(), requests=1).verdict == "holds"


@pytest.mark.release
@pytest.mark.parametrize("suffix", ["trace", "json"])
@pytest.mark.parametrize("model", [Hasty.model(voters="12"), Undeclared.model()], ids=repr)
def test_a_trace_replays_under_the_rule_that_found_it(model, suffix, command, tmp_path):
    # In a trace of 0.5.0, every adapter is treated like `Undeclared`.
    [trace] = check(model, requests=1).traces.values()
    file = tmp_path / f"run.{suffix}"
    render(trace, file)
    assert command("replay", file, "--model", f"{__file__}:Hasty") == 0
    simulation = Simulation.from_trace(file, type(Hasty.model()))
    assert simulation.violations == {trace.property: trace.reason}
    assert len(simulation.plan.properties) == 1


def test_plain_names_are_not_sets_of_voters():
    class Flat(Hasty):
        recovery = Recovery(voters=lambda view: ["n1", "n2"])

    with pytest.raises(ModelError, match=r"test_durability.py:\d+.*list of sets"):
        Simulation(Flat.model()).assert_holds()
