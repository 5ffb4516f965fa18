"""The Rust models of benchmarks/peers/stateright have the states and the errors of ours."""

import json
import shutil
import subprocess

import pytest

from benchmarks.first_violation.problems import (
    MADE_LIVE,
    MADE_SIMPLE,
    MEMBERSHIP,
    made_live,
    made_simple,
    membership,
    repaired,
)
from benchmarks.tools import build_crate

pytestmark = [
    pytest.mark.release,
    pytest.mark.skipif(not shutil.which("cargo"), reason="cargo is not installed"),
]


@pytest.fixture(scope="module")
def stateright():
    program = build_crate() / "errata"

    def output(problem, mode, *settings, steps=()):
        command = [program, *problem.stateright_arguments(mode), *settings]
        ran = subprocess.run(
            command, input="\n".join(steps), stdout=subprocess.PIPE, encoding="utf-8", check=True
        )
        return ran.stdout.strip()

    return output


def our_counts(command, problem, *options):
    """As the Rust program prints them. Its generated states include the initial state."""
    options = "--no-reduce", "--json", "--workers=1", *options
    command("check", *problem.splitbrain_arguments(), *options)
    report = json.loads(command.out)
    assert report["verdict"] != "violated"
    return f"distinct={report['distinct']} generated={report['transitions'] + 1}"


def name_of(problem):
    return "-".join(problem.stateright_arguments("scope"))


SMALL_SCOPES = [
    # Logs conflict, and a server leads alone.
    membership(nodes=2, terms=3, requests=2),
    membership(nodes=3, terms=1, requests=2),
    # A rebuild ends.
    made_live(nodes=3, ballots=0, slots=2, crashes=1),
    made_live(nodes=3, ballots=1, slots=1, crashes=0),
    made_live(nodes=2, ballots=2, slots=2, crashes=1),
    # A reply arrives for an earlier life.
    made_live(nodes=2, ballots=1, slots=2, crashes=2),
    made_simple(nodes=3, numbers=2),
    # Each proposer starts again.
    made_simple(nodes=2, numbers=4),
    repaired(membership(nodes=2, terms=3, requests=2)),
    repaired(made_simple(nodes=3, numbers=2)),
]


@pytest.mark.parametrize("problem", SMALL_SCOPES, ids=name_of)
def test_a_small_scope_has_equal_counts(stateright, command, problem):
    ours = our_counts(command, problem)
    assert stateright(problem, "bfs") == ours
    assert stateright(problem, "dfs") == ours


@pytest.mark.parametrize(
    ("problem", "depth"),
    [
        (MEMBERSHIP, 7),
        (membership(nodes=3, terms=3, requests=2), 9),
        (MADE_LIVE, 7),
        (made_live(nodes=3, ballots=1, slots=2, crashes=1), 11),
        (MADE_SIMPLE, 15),
    ],
)
def test_a_large_scope_has_equal_counts_up_to_a_depth(stateright, command, problem, depth):
    ours = our_counts(command, problem, f"--depth={depth}")
    assert stateright(problem, "bfs", f"depth={depth}") == ours


@pytest.mark.parametrize(
    "problem",
    [
        membership(nodes=2, terms=3, requests=2),
        membership(nodes=3, terms=1, requests=2),
        membership(nodes=4, terms=1, requests=0),
    ],
    ids=name_of,
)
def test_symmetry_leaves_equal_counts(stateright, command, problem):
    assert stateright(problem, "dfs-symmetry") == our_counts(command, problem, "--symmetry")


def exchange(message, reply, sender, *receivers):
    """Deliver a message to each receiver, and its reply."""
    for receiver in receivers:
        yield f"deliver {message} {sender} {receiver}"
        yield f"deliver {reply} {receiver} {sender}"


# The runs of test_published_runs.py. Processes are numbered from 0, and proposers come first.
TWO_REMOVALS = [
    "timeout 0",
    *exchange("RequestVote", "Vote", 0, 1, 2),
    "request 0",
    "deliver RequestVote 0 3",
    "timeout 3",
    *exchange("RequestVote", "Vote", 3, 1, 2),
    "request 3",
    *exchange("Append", "Appended", 3, 2),
    "deliver RequestVote 3 0",
    "timeout 0",
    *exchange("RequestVote", "Vote", 0, 1),
]
FORGOTTEN_PROMISE = [
    "timeout 1",
    *exchange("Prepare", "Promise", 1, 2),
    "crash 2",
    "restart 2",
    *exchange("Rebuild", "Rebuilding", 2, 0),
    "timeout 0",
    *exchange("Accept", "Ack", 0, 3, 4),
    "deliver Commit 0 2",
    *exchange("Prepare", "Promise", 1, 3),
    "timeout 0",
    *exchange("Accept", "Ack", 0, 2, 4),
    "timeout 1",
    *exchange("Accept", "Ack", 1, 2, 3),
]
LATE_ACCEPT = [
    "timeout 0",
    *exchange("Prepare", "Promise", 0, 2, 3),
    "timeout 1",
    *exchange("Prepare", "Promise", 1, 2, 3),
    *exchange("Accept", "Accepted", 1, 3, 4),
    "deliver Accept 0 4",
    "timeout 0",
    *exchange("Prepare", "Promise", 0, 2, 4),
    *exchange("Accept", "Accepted", 0, 2, 4),
]


@pytest.mark.parametrize(
    ("problem", "steps", "violated"),
    [
        (MEMBERSHIP, TWO_REMOVALS, "leader_completeness"),
        (MADE_LIVE, FORGOTTEN_PROMISE, "agreement"),
        (MADE_SIMPLE, LATE_ACCEPT, "agreement"),
    ],
)
def test_the_published_run_violates_at_its_last_step(stateright, problem, steps, violated):
    assert stateright(problem, "replay", steps=steps[:-1]) == ""
    assert stateright(problem, "replay", steps=steps) == f"violated={violated}"
