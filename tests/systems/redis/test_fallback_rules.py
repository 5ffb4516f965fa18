"""A start that asks the sentinels, when none answers. A release test runs the scripts themselves."""

import json
import os
import shutil
import signal
import subprocess
from contextlib import suppress

import pytest

from splitbrain.configuration.rules.assumptions import denial_of
from tests.support.systems import audited, write
from tests.systems.etcd.etcd_servers import free_ports
from tests.systems.live_servers import cli, until
from tests.systems.redis.saved_files import COPY_ONCE, SENTINEL, SERVER, project, scripted
from tests.tiers.markers import marked

CLI = "redis-cli -h s -p 5000"
QUESTION = f"{CLI} sentinel get-master-addr-by-name m"
ASK = f"m=$({QUESTION} | head -n 1)"
FOLLOW = "exec redis-server --replicaof $m 6379"
DEFAULT = f"m=${{m:-10.0.0.1}}; {FOLLOW}"
WAIT = f"until {CLI} ping; do sleep 1; done"
MONITOR = f'echo "sentinel monitor m $m 6379 1" > /data/redis.conf; {SENTINEL}'
FALLING_BACK = {
    "default": f"{ASK}; {DEFAULT}",
    "if": f'{ASK}; if [ -z "$m" ]; then m=10.0.0.1; fi; {FOLLOW}',
    "or": f"r=$({QUESTION} || echo 10.0.0.1 6379); exec redis-server --replicaof $r",
    "status": f"r=$({QUESTION}); [ $? = 0 ] || r='10.0.0.1 6379'; exec redis-server --replicaof $r",
    "ping": f'if [ "$({CLI} ping)" != PONG ]; then m=10.0.0.1; else {ASK}; fi; {FOLLOW}',
    "case": f"{ASK}; case $m in '') m=10.0.0.1;; esac; {FOLLOW}",
    "for": f'for i in 1 2 3; do {ASK}; [ -n "$m" ] && break; sleep 1; done; {DEFAULT}',
    "counter": f'i=0; while [ -z "$m" ] && [ $i -lt 3 ]; do {ASK}; i=$((i+1)); done; {DEFAULT}',
    "timeout": f"timeout 1 sh -c '{WAIT}'; {ASK}; {DEFAULT}",
    "background": f"({WAIT}) & {ASK}; kill $!; {DEFAULT}",
    "errexit-pipe": f"set -e; {ASK}; {DEFAULT}",
    "errexit-off": f"set -e; set +e; {CLI} ping; {ASK}; {DEFAULT}",
    "errexit-or": f"set -e; {CLI} ping || true; {ASK}; {DEFAULT}",
    "errexit-and": f"set -e; true && {CLI} ping && echo up; {ASK}; {DEFAULT}",
    "errexit-if": f"set -e; up() {{ {CLI} ping; }}; if up; then {ASK}; fi; {DEFAULT}",
    "errexit-not": f"set -e; up() {{ {CLI} ping; }}; ! up; {ASK}; {DEFAULT}",
    "subshell-exit": f"({CLI} ping || exit 1); {ASK}; {DEFAULT}",
}
STOPPING = {
    "until-ping": f"{WAIT}; {ASK}; {DEFAULT}",
    "until-answer": f'while [ -z "$m" ]; do {ASK}; sleep 1; done; {DEFAULT}',
    "awk": f'until [ -n "$m" ]; do m=$({QUESTION} | awk NR==1); sleep 1; done; {DEFAULT}',
    "grep": f"until m=$({QUESTION} | grep -m1 -P .); do sleep 1; done; {DEFAULT}",
    "xargs": f'until [ -n "$m" ]; do m=$({QUESTION} | xargs); sleep 1; done; {DEFAULT}',
    "while-true": f'while true; do {ASK}; [ -n "$m" ] && break; sleep 1; done; {DEFAULT}',
    "in-substitution": f"f() {{ {WAIT}; {QUESTION}; }}; m=$(f | head -n 1); {DEFAULT}",
    "in-child": f"env sh -c '{WAIT}'; {ASK}; {DEFAULT}",
    "exit": f'{ASK}; [ -n "$m" ] || exit 1; {DEFAULT}',
    "retries-exit": f"until {CLI} ping; do i=x$i; [ $i = xxx ] && exit 1; done; {ASK}; {DEFAULT}",
    "errexit": f"set -e; {CLI} ping; {ASK}; {DEFAULT}",
    "errexit-option": f"sh -ec '{CLI} ping; {ASK}; {DEFAULT}'",
    "required": f'{ASK}; : "${{m:?no master}}"; {DEFAULT}',
    "rejected": f"{ASK}; {FOLLOW}",
}
SET_ROLE = 'if [ -n "$m" ]; then echo "replicaof $m 6379" >> /data/redis.conf; fi'
READ_SAVED = "m=$(awk '/monitor/ {print $4}' /data/sentinel.conf)"
LEAD = f'{ASK}; if [ -z "$m" ]; then exec redis-server; fi; {FOLLOW}'
BITNAMI = "architecture: replication\nsentinel: {enabled: true, persistence: {enabled: %s}}\n"


def warnings(folder, files):
    (row,) = audited(write(folder, files))
    assert not row.problems
    return [d for d in row.checks[0].spec.diagnostics if d.rule == "redis/start-fallback"]


def first_row(findings):
    """The mildest scenario that cannot hold."""
    for row in ("startup", "restart", "restart-all"):
        if any(denial_of(finding).covers(row, "split-brain") for finding in findings):
            return row
    return None


def pods(init, policy):
    """Three pods whose init container sets `$m`, or leaves it empty on the master."""
    script = (
        f'{init}; echo "sentinel monitor m ${{m:-$HOSTNAME}} 6379 2" > /data/sentinel.conf;'
        f" echo appendonly yes > /data/redis.conf; {SET_ROLE}"
    )
    common = {"image": "redis:7.2", "volumeMounts": [{"name": "data", "mountPath": "/data"}]}
    pod = {
        "initContainers": [{"name": "init", "command": ["sh", "-c", script], **common}],
        "containers": [
            {"name": "redis", "command": SERVER.split(), **common},
            {"name": "sentinel", "command": ["redis-sentinel", "/data/sentinel.conf"], **common},
        ],
    }
    spec = {
        "replicas": 3,
        "podManagementPolicy": policy,
        "template": {"spec": pod},
        "volumeClaimTemplates": [{"metadata": {"name": "data"}}],
    }
    head = {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "r"}}
    return {"r.yaml": json.dumps({**head, "spec": spec}, indent=1)}


@pytest.mark.release
@pytest.mark.parametrize("name", marked(FALLING_BACK, ci=["or", "ping", "background"]))
def test_a_fixed_master_leaves_a_restart_of_all_nodes_undetermined(tmp_path, name):
    (finding,) = warnings(tmp_path, project(**scripted("b", FALLING_BACK[name])))
    assert "falls back to the master 10.0.0.1" in finding.message
    assert first_row([finding]) == "restart-all"


@pytest.mark.parametrize(
    "script",
    [
        *STOPPING.values(),
        f"until nc -z s 5000; do sleep 1; done; {ASK}; {DEFAULT}",
        f"set -eo pipefail; {ASK}; {DEFAULT}",
        f'{ASK}; redis-server --replicaof "$m" 6379',
    ],
)
def test_a_start_that_waits_or_exits_is_safe(tmp_path, script):
    (row,) = audited(write(tmp_path, project(**scripted("b", script))))
    assert first_row(row.checks[0].spec.diagnostics) is None


@pytest.mark.ci
@pytest.mark.parametrize(
    "wait",
    [
        "until redis-cli -h a ping; do :; done",
        "until [ -f /data/ready ]; do sleep 1; done",
        f"m=$(if [ $(date +%u) = 1 ]; then {WAIT}; fi; echo $m)",
    ],
)
def test_waiting_for_something_else_does_not_prevent_the_fallback(tmp_path, wait):
    assert warnings(tmp_path, project(**scripted("b", f"{ASK}; {wait}; {DEFAULT}")))


@pytest.mark.parametrize(
    "script",
    [
        f'{ASK}; [ -n "$m" ] || m=$(curl registry); {FOLLOW}',
        f"{ASK}; m=$(getent hosts a); {FOLLOW}",
        f"m=$({QUESTION} | awk 'END {{ print NR ? $1 : \"a\" }}'); {FOLLOW}",
        f'{ASK}; m=$(printf "$m" | awk NR==1 - /seed/redis.conf); {FOLLOW}',
    ],
)
def test_an_unknown_fallback_does_not_pass(tmp_path, script):
    (finding,) = warnings(tmp_path, project(**scripted("b", script)))
    assert "the files do not determine" in finding.message
    assert first_row([finding]) == "restart"


@pytest.mark.parametrize(
    ("prepare", "volume", "row"),
    [
        (COPY_ONCE, "state:/data", None),
        (COPY_ONCE, "state:/other", "restart-all"),
        ("cp /seed/redis.conf /data/", "state:/data", "restart-all"),
    ],
)
def test_the_saved_role_is_a_safe_fallback(tmp_path, prepare, volume, row):
    changes = scripted("b", f"{prepare}; {ASK}; {SET_ROLE}; {SERVER}", data=volume)
    assert first_row(warnings(tmp_path, project(**changes))) == row


@pytest.mark.ci
@pytest.mark.parametrize(
    ("test", "options", "keys", "is_safe"),
    [
        ("-d /data/appendonlydir", "--appendonly yes", {}, True),
        ("-d appendonlydir", "--appendonly yes", {}, True),
        ("-d /data/log", "--appendonly yes --appenddirname log", {}, True),
        ("-f /data/appendonly.aof", "--appendonly yes", {"image": "redis:6.2"}, True),
        ("-f /data/appendonly.aof", "--appendonly yes", {}, False),
        ("-d /data/appendonlydir", "--appendonly yes", {"image": "redis:6.2"}, False),
        ("-d /data/appendonlydir", "--appendonly no", {}, False),
        ("-d /data/appendonlydir", "--appendonly yes --dir /tmp", {}, False),
        ("-d /data/appendonlydir", "--appendonly yes", {"volumes": [], "tmpfs": "/data"}, False),
        ("! -d /data/appendonlydir", "--appendonly yes", {}, False),
        ("-f /data/dump.rdb", "--appendonly yes", {}, False),
    ],
)
def test_only_a_new_node_may_fall_back(tmp_path, test, options, keys, is_safe):
    script = f'{ASK}; if [ -z "$m" ] && [ {test} ]; then exit 1; fi; {DEFAULT} {options}'
    files = project(b=scripted("b", script)["b"] | keys)
    assert bool(warnings(tmp_path, files)) != is_safe


def test_a_file_that_the_server_cannot_rewrite_is_no_safe_fallback(tmp_path):
    script = f"{ASK}; redis-server /seed/redis.conf ${{m:+--replicaof $m 6379}}"
    assert warnings(tmp_path, project(**scripted("b", script)))


@pytest.mark.parametrize(
    ("script", "row"),
    [
        (f"{ASK}; {MONITOR}", None),
        (f"{ASK.replace('-h s', '-h other')}; m=${{m:-10.0.0.1}}; {MONITOR}", "restart-all"),
        (f"{ASK}; m=${{m:-10.0.0.1}}; {MONITOR}", "restart"),
        (f"{ASK.replace('-h s', '')}; m=${{m:-10.0.0.1}}; {MONITOR}", "restart"),
    ],
)
def test_a_sentinel_that_asks_only_itself_falls_back_in_every_restart(tmp_path, script, row):
    assert first_row(warnings(tmp_path, project(**scripted("s", script)))) == row


@pytest.mark.ci
@pytest.mark.parametrize(
    ("init", "policy", "row"),
    [
        (ASK, "OrderedReady", "restart-all"),
        (ASK, "Parallel", "startup"),
        (f'{ASK}; [ -n "$m" ] || [ $HOSTNAME = r-0 ] || m=r-0.r', "Parallel", "restart-all"),
        (
            f'{ASK}; m=${{m:-$(hostname -i)}}; [ $m != $(hostname -i) ] || m=""',
            "Parallel",
            "startup",
        ),
        (f'{ASK}; [ -n "$m" ] || exit 1', "Parallel", None),
        (f"{WAIT}; {ASK}", "Parallel", None),
        (f'{ASK}; [ -n "$m" ] || {READ_SAVED}', "OrderedReady", None),
        (f'{ASK}; [ -n "$m" ] || {READ_SAVED}', "Parallel", "startup"),
    ],
)
def test_pods_that_start_together_need_one_fallback_master(tmp_path, init, policy, row):
    found = warnings(tmp_path, pods(init, policy))
    assert first_row(found) == row
    assert any("--cascade=orphan" in warning.fix for warning in found) == (row == "startup")


@pytest.mark.parametrize(("name", "row"), [("a", "restart-all"), ("b", "startup")])
def test_a_replica_that_falls_back_to_leading_is_a_second_master(tmp_path, name, row):
    assert first_row(warnings(tmp_path, project(**scripted(name, LEAD)))) == row


@pytest.mark.parametrize(
    ("values", "row"),
    [
        (BITNAMI % "false", "restart-all"),
        (BITNAMI % "true", None),
        (BITNAMI % "true" + "replica: {podManagementPolicy: OrderedReady}", None),
        (BITNAMI % "true" + "replica: {podManagementPolicy: Parallel}", "startup"),
        ("redis: {masterGroupName: m}\npodManagementPolicy: Parallel", "restart-all"),
    ],
)
def test_the_values_of_a_chart_decide_its_fallback(tmp_path, values, row):
    assert first_row(warnings(tmp_path, {"values.yaml": values})) == row


@pytest.mark.parametrize(
    ("script", "row"), [(FALLING_BACK["if"], "restart-all"), (STOPPING["exit"], None)]
)
def test_the_script_of_a_host_is_judged_too(tmp_path, script, row):
    sentinel = "redis-sentinel sentinel.conf &"
    files = {"start.sh": f"#!/bin/sh\n{sentinel}\n{script}\n"}
    files["sentinel.conf"] = "sentinel monitor m 10.0.0.1 6379 1\n"
    assert first_row(warnings(tmp_path, files)) == row


@pytest.mark.release
@pytest.mark.skipif(not shutil.which("redis-server"), reason="redis-server is not installed")
@pytest.mark.parametrize("name", marked([*FALLING_BACK, *STOPPING], ci=["default"]))
def test_a_real_shell_starts_a_server_only_for_the_reported_scripts(tmp_path, name):
    absent, master, own = free_ports(3)
    script = (FALLING_BACK | STOPPING)[name]
    for old, new in {
        CLI: f"redis-cli -h 127.0.0.1 -p {absent}",
        "10.0.0.1": "127.0.0.1",
        " 6379": f" {master}",
        "redis-server": f"redis-server --bind 127.0.0.1 --port {own}",
        "sleep 1": "echo >> waits; sleep 0.1",
    }.items():
        script = script.replace(old, new)
    waits = write(tmp_path, {"waits": ""}) / "waits"

    def follows():
        return f"master_port:{master}" in cli(own, "info")

    with subprocess.Popen(["sh", "-c", script], cwd=tmp_path, start_new_session=True) as shell:
        try:
            until(lambda: follows() or shell.poll() is not None or waits.stat().st_size > 15)
            assert follows() == (name in FALLING_BACK)
        finally:
            with suppress(ProcessLookupError):
                os.killpg(shell.pid, signal.SIGKILL)
