"""Small programs and stores for the tests of locks."""

import time

from splitbrain import Contenders, check
from splitbrain.locks import deepening
from splitbrain.locks.faults import FAULTS
from splitbrain.stores import Plain

SMALLEST = {"races": 0, "late_starts": 0, "repeats": 1}


class Lease:
    """One key whose expiry the checker cannot see."""

    owner = None
    end = 0.0

    def get(self):
        return self.owner if time.time() < self.end else None

    def take(self, name, seconds):
        return self.get() is None and self.put(name, seconds)

    def put(self, name, seconds):
        self.owner = name
        self.end = time.time() + seconds
        return True

    def renew(self, name, seconds):
        return self.get() == name and self.put(name, seconds)

    def delete(self):
        self.owner = None

    def release(self, name):
        if self.get() == name:
            self.delete()


def program(main, stores=None, **parameters):
    """A model whose contenders run a function of `node`, at the smallest bounds."""
    members = {"main": staticmethod(main), "stores": stores or {"db": Plain(Lease())}}
    return type("Program", (Contenders,), members)(**SMALLEST | {"nodes": 2} | parameters)


def keep_rows(monkeypatch, *names):
    """Let tables have only these rows after the first."""
    monkeypatch.setattr(deepening, "FAULTS", [FAULTS[0], *(f for f in FAULTS if f.name in names)])


def violations(model, **options):
    """The reason of each violated property."""
    report = check(model, go_on=True, engine="reference", **options).report
    assert report.exploration.failure is None
    return {r.property.name: r.reason for r in report.results if r.verdict == "violated"}


def run_alone(function, stores=None):
    """The result of a function in the contender n1."""
    results = []

    def main(node):
        if node.name == "n1":
            results.append(function(node))

    assert violations(program(main, stores)) == {}
    assert all(result == results[0] for result in results)
    return results[0]
