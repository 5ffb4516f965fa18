"""Failure tables of the Ledger system, with scripted results in place of searches."""

from pathlib import Path
from types import SimpleNamespace
from unittest.mock import patch

from attrs import evolve

from splitbrain.audit.checking import judge
from splitbrain.configuration.diagnostics import Diagnostic, Place
from splitbrain.configuration.discovery.inventory import Inventory
from splitbrain.configuration.grouping.clusters import group
from splitbrain.failures.evaluation import Policy
from splitbrain.failures.jobs import JobResult, PropertyResult
from splitbrain.failures.preparation import Target, prepare
from splitbrain.failures.searcher import Searcher
from splitbrain.search.monitor import Verdict
from splitbrain.search.request import SearchRequest
from tests.failures.ledger import SYSTEM

PLACE = Place("ledger.yml", 1)
THREE = "members: [a, b, c]\n"
UNSYNCED = THREE + "sync: no\n"


def finding(rule="ledger/own", severity="warning", message="it is odd", **fields):
    return evolve(Diagnostic(rule, severity, PLACE, message), **fields)


def ledger(text=THREE, system=SYSTEM, workload=None, **spec):
    """Prepare a ledger.yml, with changes to each `Workload` and `CheckSpec`."""
    Path("ledger.yml").write_text(text)
    (cluster,) = group(system, Inventory([system]).read(["ledger.yml"]).nodes(system))
    if workload:
        node = evolve(cluster.nodes[0], workload=evolve(cluster.nodes[0].workload, **workload))
        cluster = evolve(cluster, nodes=(node, evolve(node), evolve(node)))
    prepared = prepare(Target(system, cluster))
    checks = (evolve(check, spec=evolve(check.spec, **spec)) for check in prepared.checks)
    return evolve(prepared, checks=tuple(checks))


def when(name, verdict="violated", **facts):
    """A property's verdict in the searches with these parameters and faults."""
    return name, Verdict(verdict), facts


def judged(prepared, *script, absent=(), **policy):
    """Judge a cluster. The first matching `when` decides a property, which otherwise holds."""

    def result(job, name):
        defaults = {"model": job.model, "nodes": 3, "fsync": True, "crashes": 0, "restarts": 0}
        actual = defaults | dict(job.parameters) | dict(job.environment)
        matches = (v for own, v, facts in script if own == name and facts.items() <= actual.items())
        verdict = next(matches, Verdict.HOLDS)
        trace = SimpleNamespace(property=name, reason="scripted", lanes=(), steps=())
        return PropertyResult(verdict, "scripted", trace=trace if verdict == "violated" else None)

    def run_job(job, request):
        return JobResult({name: result(job, name) for name in job.properties}, absent)

    searcher = Searcher(SearchRequest(engine="reference", cache=False))
    with patch("splitbrain.failures.searcher.run_job", run_job):
        return judge(prepared, searcher, Policy(**policy))
