"""Every pair of search features gives the recorded result, through the command and through `check()`.

`RECORD=1 python -m pytest --tier soak tests/checks/test_combinations.py` rewrites `combinations/`.
Explain each changed line in the changelog.
"""

import json
import os
from itertools import count
from pathlib import Path

import pytest

import splitbrain
from splitbrain.checks import long_search
from splitbrain.errors import SplitbrainError
from splitbrain.loading.registry import find

RECORDS = Path(__file__).with_name("combinations")
LAMP = '''
from splitbrain import Implementation, eventually, recoverable, timeout
from splitbrain.properties.election import terms_never_fall
from splitbrain.properties.views.leaders import LeaderView

@recoverable()
def can_lead(views):
    """Some node can lead."""
    return any(view.leads for view in views)

@eventually()
def leads(views):
    """Some node leads."""
    return any(view.leads for view in views)

class Lamp(Implementation):
    properties = (terms_never_fall, can_lead, leads)

    def __init__(self, id, peers, disk, send):
        self.on, self.tell = False, lambda: send(peers[0], "on")

    @timeout(when=lambda self: not self.on and self.id == "n2")
    def switch(self):
        self.on = True
        self.tell()

    def receive(self, src, message):
        self.on = True

    def view(self):
        return LeaderView(id=self.id, leads=self.on, term=1)
'''
#: The first step leaves the initial state of the specification, and the second violates it.
PERMITS = """
from attrs import frozen
from splitbrain import Id, Outcome, Protocol, refines, timeout

@frozen
class Node:
    id: Id
    permits: int = 0

class Mutex:
    def initial(self):
        yield 0

    def allows(self, old, new):
        return new <= 1

@frozen
class Permits(Protocol):
    properties = (refines(Mutex, lambda views: sum(view.permits for view in views)),)

    def initial(self, id):
        return Node(id)

    def symmetric(self):
        return (self.processes(),)

    @timeout()
    def take(self, s):
        return Outcome(Node(s.id, 1))
"""
#: Each node has its own log, so appends at two nodes are not linearizable.
LOCAL_LOGS = """
from splitbrain import Budget, Environment, Implementation, request
from splitbrain.properties.objects import Log
from splitbrain.properties.views.leaders import LeaderView

class LocalLogs(Implementation):
    clients = Log()
    environment = Environment(budget=Budget(requests=2))

    def __init__(self, id, peers, disk, send):
        self.length = 0

    @request()
    def append(self, operation):
        self.length += 1
        self.answer(operation["id"], self.length)

    def receive(self, src, message):
        pass

    def view(self):
        return LeaderView(id=self.id)
"""
#: Both lamps lead, so they never agree on a leader.
STUCK_LAMP = f"""from splitbrain import Recovery{LAMP}
    properties = (terms_never_fall,)
    recovery = Recovery(periodic="switch", rounds=15)
"""
SOURCES = {
    "implementation": LAMP,
    "refinement": PERMITS,
    "clients": LOCAL_LOGS,
    "recovery": STUCK_LAMP,
}
#: In these models, the result of a hunt does not depend on its strategies.
HUNTED = ("refinement", "clients", "recovery")
#: Each model with a recoverability or liveness property, or else another one.
MODELS = {
    "raft-election": "a_leader_is_eventually_elected",
    "paxos": "learners_agree",
    "two-phase-commit": "everybody_can_decide",
    "implementation": "leads",
    "refinement": "refines_mutex",
    "clients": "linearizable",
    "recovery": "recovers",
}
#: The option of each feature, and its argument of `check()`; None if there is none.
FEATURES = {
    "plain": ((), {}),
    "symmetry": (("--symmetry",), {"symmetry": True}),
    "reduce": (("--reduce",), {"reduce": True}),
    "dfs": (("--search", "dfs"), {"search": "dfs"}),
    "random": (("--search", "random"), {"search": "random"}),
    "hunt": (("--search", "hunt", "--walks", 30), {"search": "hunt", "walks": 30}),
    "reference": (("--engine", "reference"), {"engine": "reference"}),
    "table": (("--engine", "table"), {"engine": "table"}),
    "depth": (("--depth", 5), {"depth": 5}),
    "workers": (("--workers", 2), {"workers": 2}),
    "seed": (("--seed", 1), {"seed": 1}),
    "checkpoint": (("--checkpoint", "saved"), {"checkpoint": "saved"}),
    "spill": (("--spill", "spilled"), {"spill": "spilled"}),
    # A search this small never connects to Ray.
    "cluster": (("--cluster", "local"), {"cluster": "local"}),
    "from": (("--from", "../start.trace"), None),
    "quiescent-faults": (("--quiescent-faults",), None),
    "one-property": (("--property",), {"properties": ()}),
}


def summary(code, verdicts, searches, dropped):
    searched = " + ".join(
        f"{len(properties)} in {distinct}{'' if complete else '...'} [{' '.join(reductions)}]"
        for properties, reductions, distinct, complete in searches
    )
    without = f"; without {' '.join(sorted(dropped))}" if dropped else ""
    return f"exit {code}; {' '.join(verdict[:2] for verdict in verdicts)}; {searched}{without}"


def through_the_command(command, model, words):
    nodes = () if "--from" in words else ("--nodes", 2)
    command("check", model, *nodes, *words, "--json")
    found = json.loads(command.out)
    if "searches" not in found:
        return f"exit {found['exit_code']}"
    keys = "properties", "reductions", "distinct", "complete"
    searches = [[search[key] for key in keys] for search in found["searches"]]
    verdicts = [prop["verdict"] for prop in found["properties"]]
    return summary(found["exit_code"], verdicts, searches, found["reductions_dropped"])


def through_the_function(model, arguments):
    try:
        report = splitbrain.check(find(model).build({"nodes": 2}), **arguments).report
    except SplitbrainError as error:
        return f"exit {error.exit_code}"
    searches = [(s.properties, s.reductions, s.distinct, s.complete) for s in report.searches]
    return summary(report.exit_code, [r.verdict for r in report.results], searches, report.dropped)


def features_of(name):
    return [feature for feature in FEATURES if feature != "hunt" or name in HUNTED]


@pytest.mark.release
@pytest.mark.parametrize(
    ("name", "first"),
    [
        pytest.param(name, first, marks=pytest.mark.soak if name == "two-phase-commit" else ())
        for name in MODELS
        for first in features_of(name)[:-1]
    ],
)
def test_each_pair_gives_the_recorded_result(command, tmp_path, monkeypatch, name, first):
    monkeypatch.setattr(long_search, "find_spec", lambda name: True)
    monkeypatch.setattr("splitbrain.implementation.stepping.key_test.LEAST_STEPS", 20)
    model = name
    folders = count()
    found = []
    if name in SOURCES:
        (tmp_path / "subject.py").write_text(SOURCES[name])
        model = str(tmp_path / "subject.py")
    assert (
        command("simulate", model, "--nodes", 2, "--steps", 1, "--out", tmp_path / "start.trace")
        == 0
    )

    def in_a_new_folder(run, *args):
        (folder := tmp_path / str(next(folders))).mkdir()
        monkeypatch.chdir(folder)
        return run(*args)

    features = features_of(name)
    for second in features[features.index(first) :]:
        words, arguments = FEATURES[first]
        more_words, more = FEATURES[second]
        if words and words[:1] == more_words[:1]:
            continue
        if second == "one-property":
            more_words = (*more_words, MODELS[name])
            more = {"properties": (MODELS[name],)}
        result = in_a_new_folder(through_the_command, command, model, (*words, *more_words))
        if arguments is not None and more is not None:
            other = in_a_new_folder(through_the_function, model, arguments | more)
            result += f" | check(): {other}" if other != result else ""
        found.append(f"{first} and {second}: {result}")

    record = RECORDS / f"{name}.txt"
    lines = record.read_text().splitlines() if record.exists() else []
    if os.environ.get("RECORD"):
        lines = [line for line in lines if not line.startswith(f"{first} and ")] + found
        record.write_text("".join(f"{line}\n" for line in sorted(lines)))
    assert sorted(found) == sorted(line for line in lines if line.startswith(f"{first} and "))
