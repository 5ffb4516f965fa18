"""Advice names the condition under which the platform accepts it."""

import pytest

from tests.support.systems import SYSTEMS, audited, write
from tests.systems.kafka.deployments import compose
from tests.systems.pitfalls import CASES, SWARM


def advice(rows, rule):
    found = (d for row in rows for check in row.checks for d in check.spec.diagnostics)
    (fix,) = {d.fix for d in found if d.rule == rule}
    return fix


@pytest.mark.parametrize(
    ("case", "rule", "conditions"),
    [
        ("in a Swarm, the service names", "network/idle-connections", ["mode: host"]),
        ("the Service es sends", "network/virtual-ip", ["a new headless Service"]),
        ("nodes.conf records the containers' IP", "redis/state-file", ["subnet", "In a Swarm"]),
    ],
)
def test_advice_has_its_conditions(tmp_path, case, rule, conditions):
    harmful, _ = CASES[f"warning: {case}"]
    fix = advice(audited(write(tmp_path, harmful)), rule)
    assert [condition for condition in conditions if condition not in fix] == []


def test_dnsrr_for_redis_needs_ports_in_host_mode(tmp_path):
    shared = {"image": "redis:7.2", "deploy": SWARM}
    services = {
        "master": shared | {"ports": ["6379:6379"]},
        "replica": shared | {"command": "redis-server --replicaof master 6379"},
        "sentinel": shared | {"command": "redis-sentinel /s", "volumes": ["./s:/s"]},
    }
    row = compose(tmp_path, services, {"s": "sentinel monitor m master 6379 1\n"})
    assert "mode: host" in advice([row], "network/source-address")


def test_a_statefulset_must_be_created_again_for_a_new_claim():
    runbooks = [system.runbook() for system in SYSTEMS]
    moves = [p for book in runbooks for p in (*book.procedures, *book.shared) if p.moves_data]
    assert moves and all("--cascade=orphan" in procedure.summary for procedure in moves)
