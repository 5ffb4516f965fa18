"""Faulty models must not be proved, and harmless rewrites must.

Only the trusted core runs, with the lemmas of the correct model. No search can reject a model here.
"""

import tomllib

import pytest

from splitbrain import check
from splitbrain.loading.registry import find
from splitbrain.proofs import RefusedError, prove
from splitbrain.proofs.files import SHIPPED
from tests.proofs.support import EXAMPLE, EXAMPLE_PROOF, core_verdict, edited, load
from tests.support.places import ROOT

#: The file, class, property and proof of each correct model.
BASES = {
    "majority-vote": (EXAMPLE, "MajorityVote", "one_leader", EXAMPLE_PROOF),
    **{
        name: (
            ROOT / f"models/{name.replace('-', '_')}/model.py",
            cls,
            prop,
            f"{name}.{prop}.proof",
        )
        for name, cls, prop in (
            ("raft-election", "RaftElection", "election_safety"),
            ("bully-election", "BullyElection", "election_safety"),
            ("two-phase-commit", "TwoPhaseCommit", "consistent"),
            ("raft", "Raft", "election_safety"),
            ("kraft", "Kraft", "election_safety"),
        )
    },
}
VOLATILE_VOTE = {"voted: Id | None = durable(None)": "voted: Id | None = None"}


def quorums(test: str, votes: str, form: str = "{}") -> dict[str, dict[str, str]]:
    size = f"len({votes})"
    variants = {
        "minority": f"3 * {size} > self.nodes",
        "even": f"2 * {size} >= self.nodes",
        "from-6": f"2 * {size} > self.nodes or {size} >= 3",
        "from-100": f"2 * {size} > self.nodes or {size} >= 50",
        "ok-rewritten": f"{size} >= self.nodes // 2 + 1",
    }
    return {name: {test: form.format(new)} for name, new in variants.items()}


MAJORITY = "2 * len(votes) > self.nodes"
KRAFT_QUORUMS = quorums("2 * len(voters) > self.nodes", "voters")
#: The edits of each model. Those whose name starts with "ok" keep it correct.
EDITS = {
    "majority-vote": {
        **quorums(MAJORITY, "votes"),
        "twice": {"s.voted not in (None, src)": "s.voted == s.id"},
        "volatile": VOLATILE_VOTE,
        "not-durable": {"durable_vote: bool = True": "durable_vote: bool = False"},
        "half": {MAJORITY: "len(votes) >= self.nodes / 2"},
        "others-only": {MAJORITY: "2 * len(votes) > len(self.others(s))"},
        "ok-half": {MAJORITY: "len(votes) > self.nodes / 2"},
        "ok-processes": {MAJORITY: "2 * len(votes) > len(self.processes())"},
        "ok-sum": {MAJORITY: "2 * sum(id in votes for id in self.processes()) > self.nodes"},
    },
    "raft-election": {
        **quorums("2 * len(votes) <= self.nodes", "votes", "not ({})"),
        "twice": {"s.voted is not None:": "s.voted == s.id:"},
        "not-durable": VOLATILE_VOTE,
        "stale-vote": {"and msg.term == s.term": "and msg.term <= s.term"},
        "old-votes-kept": {"Role.CANDIDATE, votes=frozenset(),": "Role.CANDIDATE,"},
    },
    "bully-election": {
        "no-owner": {".next(s.id)": ".next()"},
        "follower-leads": {"leader=src if": "leader=s.id if"},
        "even": {".next(s.id)": ".next(s.id if self.nodes % 2 else None)"},
        "from-6": {".next(s.id)": ".next(s.id if self.nodes < 6 else None)"},
    },
    "two-phase-commit": {
        "even": {"votes == self.nodes": "votes >= (self.nodes - 1) // 2 * 2 + 1"},
        "from-6": {"votes == self.nodes": "votes == self.nodes or votes >= 5"},
        "ok-rewritten": {"votes == self.nodes": "votes >= self.nodes"},
    },
    "raft": {
        "from-6": quorums("2 * len(servers) > self.nodes", "servers")["from-6"],
        "stale-vote": {"Role.CANDIDATE or msg.term != s.term or": "Role.CANDIDATE or"},
    },
    "kraft": {
        "even": KRAFT_QUORUMS["even"],
        "from-6": KRAFT_QUORUMS["from-6"],
        "twice": {"return s.voted == candidate": "return s.voted != s.id"},
        "not-durable": VOLATILE_VOTE,
        "stale-vote": {"CANDIDATE or msg.epoch != s.epoch": "CANDIDATE"},
    },
}
LARGE = ("raft-election", "raft", "kraft", "two-phase-commit")


@pytest.mark.parametrize(
    ("base", "name"),
    [
        pytest.param(base, name, marks=[pytest.mark.release] * (base in LARGE))
        for base, edits in EDITS.items()
        for name in edits
    ],
)
def test_an_edited_model_is_proved_only_if_it_is_correct(tmp_path, base, name):
    path, cls, prop, proof = BASES[base]
    model = getattr(load(tmp_path, edited(path, EDITS[base][name])), cls)()
    assert core_verdict(model, prop, proof) == ("proved" if name.startswith("ok") else "not proved")


def catalogued_bugs():
    """Yield each bug of a proved property, and one that violates it but is listed under another."""
    proved = {tuple(path.name.split("+")[0].split(".")[:2]) for path in SHIPPED.glob("*.proof")}
    for model, prop in sorted(proved):
        catalogue = ROOT / f"models/{model.replace('-', '_')}/bugs.toml"
        for bug in tomllib.loads(catalogue.read_text(encoding="utf-8")).get("bug", ()):
            if bug["property"] == prop or bug["name"] == "two-votes-in-one-term":
                yield pytest.param(model, prop, bug, id=f"{model}/{bug['name']}")


@pytest.mark.release
@pytest.mark.parametrize(("name", "prop", "bug"), list(catalogued_bugs()))
def test_no_catalogued_bug_is_proved(name, prop, bug):
    found = find(name).variant(bug["variant"]) if "variant" in bug else find(name)
    model = found.protocol(**bug.get("set", {}))
    world = bug.get("world", {})
    if world.get("failed_disks"):
        with pytest.raises(RefusedError, match="failed_disks is not 0"):
            prove(model, prop, **world)
        return
    write_back = world.get("storage") == "write-back"
    proof = f"{name}.{prop}{'.write-back' * write_back}.proof"
    assert core_verdict(model, prop, proof, write_back) != "proved"


def test_a_bug_that_only_a_history_shows_keeps_election_safety():
    """Its leader steps down when it votes for another, so the two leaders of a term never overlap."""
    model = find("raft").variant("ForgetsOwnVote").protocol(terms=1)
    prove(model, "election_safety").assert_proved()
    check(model, properties=("election_safety",), requests=0, engine="reference").assert_holds()
    with pytest.raises(RefusedError, match="reads a history"):
        prove(model, "one_leader_per_term")
