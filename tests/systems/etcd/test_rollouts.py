"""Stop hooks, readiness probes, and the warning about pre-vote."""

import pytest

from splitbrain import Simulation, check
from splitbrain.errors import UsageError
from splitbrain.failures.evaluation import Evaluator, Policy
from splitbrain.failures.searcher import Searcher
from splitbrain.models.etcd.model import Etcd
from splitbrain.models.etcd_membership.model import EtcdMembership
from tests.support.systems import audited, write
from tests.systems.etcd.deployments import chart, compose, pods

REMOVE = "etcdctl member remove $(cat /d/id)"
BITNAMI_HOOK = ["/opt/bitnami/scripts/etcd/prestop.sh"]


def values_of(tmp_path, files):
    (prepared,) = audited(write(tmp_path, files))
    assert not prepared.problems
    return next(prepared.checks[0].cases())


HOOKS = {
    "chart": (chart("removeMemberOnContainerTermination: true"), True),
    "chart-off": (chart("removeMemberOnContainerTermination: false", "3.5.4"), False),
    "old-chart": (chart("", "3.5.4"), True),
    "chart-10.7.3": (chart("", "3.5.17-debian-12-r3"), True),
    "chart-11.0.0": (chart("", "3.5.17-debian-12-r4"), False),
    "chart-11.0.4": (chart("", "3.5.18-debian-12-r0"), False),
    "either-chart": (chart("", "3.5.17"), True),
    "new-chart": (chart(""), False),
    "own-hooks": (chart("lifecycleHooks: {postStart: {}, a: b}", "3.5.4"), False),
    "rendered": (pods(BITNAMI_HOOK), True),
    "disabled": (pods(BITNAMI_HOOK, env=[{"name": "ETCD_DISABLE_PRESTOP", "value": "yes"}]), False),
    "inline": (pods(["sh", "-c", f"sleep 1\n{REMOVE}"]), True),
    "script": (pods(["/scripts/stop.sh"], REMOVE), True),
    "comment": (pods(["/scripts/stop.sh"], f"# {REMOVE}\nsleep 5"), False),
}


@pytest.mark.parametrize("name", HOOKS)
def test_a_hook_that_removes_the_member(tmp_path, name):
    files, removes = HOOKS[name]
    assert values_of(tmp_path, files)["remove_on_stop"] is removes


@pytest.mark.parametrize(
    ("path", "gate"),
    [("/readyz", "rejoined"), ("/health?serializable=true", "started"), ("/livez", "started")],
)
def test_the_probe_decides_the_gate(tmp_path, path, gate):
    files = pods(readinessProbe={"httpGet": {"path": path, "port": 2379}})
    assert values_of(tmp_path, files)["gate"] == gate


@pytest.mark.release
@pytest.mark.parametrize(
    ("version", "warns"), [("3.1.11", True), ("3.4.23", True), ("3.5.9", False)]
)
def test_a_release_without_pre_vote_gets_a_warning_with_a_trace(tmp_path, version, warns):
    (prepared,) = audited(write(tmp_path, compose(image=f"quay.io/coreos/etcd:v{version}")))
    (own,) = prepared.checks
    parts = Evaluator(own, Searcher(), Policy()).evaluate(next(own.cases())).parts
    found = [part.finding.rule for part in parts if part.finding and part.result.trace]
    assert found == ["etcd/pre-vote"] * warns


def test_a_recorded_removal_is_followed_by_a_rejoin():
    model = EtcdMembership(members=3, changes="", timers="detector", remove_on_stop=True)
    sim = Simulation(model, rollouts="n3=1", gate="rejoined", requests=0)
    commit = ("n1 serve_script", "n1 append n2", "n1 apply")
    for label in ("n3 terminate", *commit, "n3 record_removal", "n3 stop", "n3 restart", *commit):
        sim.step(next(step for step in sim.enabled() if step.label.startswith(label)))
    sim.step("n3 rejoin n1")
    sim.step(kind="ready")
    assert sim.state.locals[2].voters == set(model.processes())


def test_the_gate_needs_a_known_leader():
    with pytest.raises(UsageError, match="timers=detector"):
        check(Etcd(), rollouts=1, gate="rejoined")
