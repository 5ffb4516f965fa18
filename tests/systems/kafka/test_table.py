"""Each deciding fact changes a cell, and reduced instances agree with the real ones."""

from functools import partial
from pathlib import Path

import pytest
from attrs import evolve

from splitbrain import check
from splitbrain.failures.evaluation import Evaluator, Policy
from splitbrain.failures.searcher import Searcher
from splitbrain.models.kafka.model import Kafka
from splitbrain.models.kafka_failover.model import KafkaFailover
from splitbrain.models.kraft.model import Kraft
from splitbrain.systems.kafka.scenarios import ELR
from tests.support.systems import configured

RECOMMENDED = Path(__file__).parent / "contract" / "recommended-3" / "compose.yml"
MINIMUM, UNCLEAN = "min_insync_replicas", "unclean_leader_election_enable"
slow = partial(pytest.param, marks=pytest.mark.release)


def violations(model, scenario, changes, largest=3):
    """The rule of each violated cell in a row."""
    (found,) = configured(model, RECOMMENDED, **changes).checks
    rules = evolve(found.rules, scenarios=partial(found.rules.scenarios, largest=largest))
    evaluator = Evaluator(evolve(found, rules=rules), Searcher(), Policy())
    cells = evaluator.evaluate(*found.cases(), [scenario]).cells
    assert "undetermined" not in {cell.verdict for cell in cells}
    return {cell.question: cell.finding.rule.partition("/")[2] for cell in cells if cell.finding}


@pytest.mark.release
@pytest.mark.parametrize(
    ("scenario", "changes", "expected"),
    [
        pytest.param(
            "node-down",
            {"nodes": 1},
            {"data-loss": "one-replica", "availability": "one-replica"},
            marks=pytest.mark.ci,
        ),
        ("node-down", {MINIMUM: 1}, {"data-loss": "min-isr-one"}),
        ("node-down", {MINIMUM: 3}, {"availability": "min-isr-too-high"}),
        ("node-down", {"acks": 1}, {"data-loss": "acks"}),
        pytest.param("startup", {"acks": 0}, {"data-loss": "acks"}, marks=pytest.mark.ci),
        ("startup", {"brokers": 2}, {"availability": "too-few-brokers"}),
        ("startup", {MINIMUM: 4}, {}),
        (
            "startup",
            {MINIMUM: 4, "version": "2.1", "acks": "all"},
            {"availability": "min-isr-too-high"},
        ),
        ("host-down", {"per_host": 2}, {"data-loss": "shared-host", "availability": "shared-host"}),
        pytest.param("restart", {ELR: 0}, {}, marks=pytest.mark.ci),
        ("restart", {ELR: 0, "ephemeral": True}, {"data-loss": "ephemeral-storage"}),
        ("power-loss", {ELR: 0}, {"data-loss": "last-replica-standing"}),
        ("power-loss", {ELR: 0, "log_flush_interval_messages": 1}, {}),
        ("disk-stall", {MINIMUM: 1}, {"data-loss": "min-isr-one"}),
        slow("partial-partition", {"acks": 1}, {"split-brain": "acks", "data-loss": "acks"}),
        slow("partial-partition", {}, {"availability": "leader-without-followers"}),
        slow("rolling-restart", {"ephemeral": True}, {}),
        slow(
            "rolling-restart",
            {"ephemeral": True, "gate": "started"},
            {"data-loss": "ephemeral-storage"},
        ),
        slow("power-loss", {}, {}),
        slow("partition", {"acks": 1}, {"split-brain": "acks", "data-loss": "acks"}),
        slow("partition", {UNCLEAN: True}, {"data-loss": "unclean-election"}),
        slow("partition", {"version": "2.0", "acks": "all"}, {"data-loss": "old-release"}),
        slow(
            "partition",
            {UNCLEAN: True, "nodes": 5, "brokers": 5},
            {"split-brain": "unclean-election", "data-loss": "unclean-election"},
        ),
    ],
)
def test_topic(scenario, changes, expected):
    assert violations("kafka", scenario, changes) == expected


@pytest.mark.release
@pytest.mark.parametrize(
    ("scenario", "changes", "questions", "rule"),
    [
        pytest.param(
            "node-down", {"nodes": 2}, "availability", "no-majority", marks=pytest.mark.ci
        ),
        ("restart", {"nodes": 2}, "", ""),
        pytest.param("partition", {"nodes": 2}, "", "", marks=pytest.mark.ci),
        ("disk-stall", {"nodes": 2}, "availability", "no-majority"),
        slow("partial-partition", {}, "", ""),
        slow("partial-partition", {"nodes": 5}, "availability", "partial-partition"),
        slow(
            "rolling-restart",
            {"ephemeral": True, "kraft_version": 1},
            "availability",
            "ephemeral-storage",
        ),
        slow("host-down", {"nodes": 5, "per_host": 2}, "", ""),
        slow("host-down", {"nodes": 5, "per_host": 3}, "availability", "no-majority"),
        slow("restart", {"ephemeral": True}, "split-brain data-loss", "ephemeral-storage"),
        slow("restart", {"ephemeral": True, "kraft_version": 1}, "", ""),
    ],
)
def test_quorum(scenario, changes, questions, rule):
    assert violations("kraft", scenario, changes) == dict.fromkeys(questions.split(), rule)


@pytest.mark.parametrize(("version", "rules"), [("3.7", ["kraft/no-pre-vote"]), ("4.0", [])])
def test_a_release_without_pre_vote_gets_a_warning(version, rules):
    (found,) = configured("kraft", RECOMMENDED, version=version).checks
    advisory = [s for s in found.rules.scenarios(*found.cases()) if getattr(s, "advisory", False)]
    found = evolve(found, rules=evolve(found.rules, scenarios=lambda values: advisory))
    parts = Evaluator(found, Searcher(), Policy()).evaluate(*found.cases()).parts
    assert [part.finding.rule for part in parts if part.finding] == rules


@pytest.mark.release
@pytest.mark.parametrize("minimum", [1, 2, 3, 4])
@pytest.mark.parametrize(
    ("scenario", "changes"),
    [
        *(("host-down", {"per_host": down}) for down in (1, 2, 3)),
        ("restart", {"ephemeral": True, ELR: 0}),
        ("node-down", {UNCLEAN: True}),
    ],
)
def test_reduced_topic_agrees(scenario, changes, minimum):
    changes = {"nodes": 4, "brokers": 4, MINIMUM: minimum, **changes}
    assert violations("kafka", scenario, changes) == violations("kafka", scenario, changes, 4)


@pytest.mark.release
@pytest.mark.parametrize(
    ("nodes", "down"),
    [
        pytest.param(4, 1, marks=pytest.mark.ci),
        (4, 2),
        pytest.param(4, 3, marks=pytest.mark.soak),
        pytest.param(5, 2, marks=pytest.mark.soak),
        pytest.param(5, 3, marks=pytest.mark.soak),
    ],
)
def test_reduced_quorum_agrees(nodes, down):
    row = "kraft", "host-down", {"nodes": nodes, "per_host": down, "epochs": 1}
    assert violations(*row) == violations(*row, nodes)


@pytest.mark.release
def test_reduced_quorum_misses_no_effect_of_a_lost_disk():
    row = "kraft", "restart", {"nodes": 4, "ephemeral": True}
    assert {"data-loss"} == set(violations(*row, 4)) <= set(violations(*row))


@pytest.mark.release
def test_current_release_holds_at_the_bound_that_breaks_older_ones():
    assert check(KafkaFailover(epochs=4)).verdict == "holds"


def test_copy_lost_after_the_acknowledgement_was_still_replicated():
    model = Kafka(nodes=2, epochs=0)
    found = check(model, properties=("acknowledged_records_are_replicated",), crashes=1, restarts=1)
    assert found.verdict == "holds"


@pytest.mark.release
@pytest.mark.parametrize("lists", ["1/2", "1/2/4", "1//3"])
def test_malformed_voter_lists(lists):
    with pytest.raises(ValueError, match="voter_lists"):
        Kraft(voter_lists=lists)
