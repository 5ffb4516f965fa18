"""A role survives a restart only on evidence. A release test restarts real servers."""

import json
import shutil
from contextlib import ExitStack

import pytest
import yaml

from splitbrain.configuration.rules.assumptions import denial_of
from tests.support.systems import audited, write
from tests.systems.etcd.etcd_servers import free_ports
from tests.systems.live_servers import cli, start, until
from tests.systems.redis.saved_files import (
    COPY,
    COPY_ONCE,
    FOLLOW,
    MONITOR,
    SENTINEL,
    SERVER,
    project,
    scripted,
)

ASK = "m=$(redis-cli -h s -p 26379 sentinel get-master-addr-by-name m | head -n 1)"


def doubts(folder, files):
    """The messages of the findings that keep a restart from holding."""
    (row,) = audited(write(folder, files))
    assert not row.problems
    findings = row.checks[0].spec.diagnostics
    return " ".join(d.message for d in findings if denial_of(d).covers("restart", "split-brain"))


def bitnami(image, volumes=(), **variables):
    environment = {f"REDIS_{name}": value for name, value in variables.items()}
    environment |= {"REDIS_MASTER_HOST": "10.0.0.1", "ALLOW_EMPTY_PASSWORD": "yes"}
    return {
        "image": f"bitnami/{image}:7.2",
        "command": None,
        "environment": environment,
        "volumes": volumes,
    }


@pytest.mark.parametrize(
    "changes",
    [
        {},
        scripted("b", f"{COPY_ONCE}; {SERVER}"),
        scripted("s", f"{COPY_ONCE}; {SENTINEL}"),
        scripted("s", f"{COPY_ONCE}; {SENTINEL}", data="./state:/data"),
        scripted("s", f"cp -n /seed/redis.conf /data/; {SENTINEL}"),
        scripted("s", f"if [ ! -e /data/done ]; then {COPY}; touch /data/done; fi; {SENTINEL}"),
        scripted("b", f"{COPY_ONCE}; echo hz 20 >> /data/redis.conf; {SERVER}"),
        scripted("b", f"{ASK}; redis-server --replicaof $m 6379"),
        {"b": bitnami("redis", REPLICATION_MODE="slave", SENTINEL_HOST="s")},
        {"s": bitnami("redis-sentinel", ["state:/bitnami"])},
        {"s": {"image": "redis:5.0", "volumes": ["./s/redis.conf:/data/redis.conf"]}},
    ],
)
def test_a_kept_file_or_a_question_to_the_sentinels_is_evidence(tmp_path, changes):
    assert doubts(tmp_path, project(**changes)) == ""


@pytest.mark.release
@pytest.mark.parametrize(
    ("changes", "cause"),
    [
        ({"a": {"command": "redis-server", "volumes": ["./a:/other"]}}, "no settings file"),
        ({"b": {"command": f"{SERVER} --{FOLLOW}"}}, "every start sets replicaof"),
        ({"a": {"volumes": ["./a:/data:ro"]}}, "read-only"),
        ({"b": {"volumes": ["./b/redis.conf:/data/redis.conf"]}}, "mounted on its own"),
        ({"b": {"deploy": {"replicas": 2}}}, "rewrite one file"),
        ({"b": bitnami("redis", REPLICATION_MODE="slave")}, "every start sets replicaof"),
        ({"s": bitnami("redis-sentinel")}, "no persistent volume"),
        (scripted("s", f"{COPY_ONCE}; {SENTINEL}", data="state:/other"), "no persistent volume"),
        (scripted("a", f"{COPY}; {SERVER}"), "overwrites"),
        (scripted("s", f"{COPY}; {SENTINEL}"), "overwrites"),
        (scripted("s", f"rm -f /data/redis.conf; {COPY_ONCE}; {SENTINEL}"), "overwrites"),
        (scripted("s", f"[ -f /tmp/done ] || {COPY}; touch /tmp/done; {SENTINEL}"), "overwrites"),
        (
            scripted(
                "s", f"{COPY_ONCE}; sed -i 's/^sentinel mon.*/{MONITOR}/' redis.conf; {SENTINEL}"
            ),
            "overwrites",
        ),
        (scripted("b", f"{COPY_ONCE}; echo {FOLLOW} >> redis.conf; {SERVER}"), "overwrites"),
        (
            scripted(
                "b", f"[ -f redis.conf ] || echo include /seed/redis.conf > redis.conf; {SERVER}"
            ),
            "overwrites",
        ),
        (scripted("b", f"{ASK}; redis-server --{FOLLOW}"), "every start sets"),
        (scripted("b", "redis-server --replicaof $(getent hosts a) 6379"), "every start sets"),
    ],
)
def test_any_other_start_leaves_a_restart_undetermined(tmp_path, changes, cause):
    assert cause in doubts(tmp_path, project(**changes))


@pytest.mark.parametrize(
    ("script", "is_lost"),
    [
        (f"echo {MONITOR} > /data/redis.conf", True),
        (f"[ -f /data/redis.conf ] || echo {MONITOR} > /data/redis.conf", False),
        (f'{ASK}; echo "sentinel monitor m $m 6379 2" > /data/redis.conf', False),
    ],
)
def test_an_init_container_runs_at_every_start(tmp_path, script, is_lost):
    common = {"image": "redis:7.2", "volumeMounts": [{"name": "data", "mountPath": "/data"}]}
    pod = {
        "initContainers": [{"name": "init", "command": ["sh", "-c", script], **common}],
        "containers": [{"name": "s", "command": SENTINEL.split(), **common}],
    }
    spec = {
        "replicas": 3,
        "template": {"spec": pod},
        "volumeClaimTemplates": [{"metadata": {"name": "data"}}],
    }
    manifest = {
        "apiVersion": "apps/v1",
        "kind": "StatefulSet",
        "metadata": {"name": "s"},
        "spec": spec,
    }
    assert bool(doubts(tmp_path, {"s.yaml": json.dumps(manifest, indent=1)})) == is_lost


@pytest.mark.parametrize("is_overwritten", [False, True])
@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("start.sh", "#!/bin/sh\n{}\nredis-sentinel /etc/redis/sentinel.conf\n"),
        (
            "s.service",
            '[Service]\nExecStartPre=/bin/sh -c "{}"\n'
            "ExecStart=/usr/bin/redis-sentinel /etc/redis/sentinel.conf\n",
        ),
    ],
)
def test_the_commands_of_a_host_run_at_every_start(tmp_path, name, text, is_overwritten):
    files = {name: text.format("true"), "sentinel.conf": f"{MONITOR}\n"}
    if is_overwritten:
        files = {name: text.format(f"echo {MONITOR} > /etc/redis/sentinel.conf")}
    assert bool(doubts(tmp_path, files)) == is_overwritten


@pytest.mark.release
@pytest.mark.skipif(not shutil.which("redis-server"), reason="redis-server is not installed")
@pytest.mark.parametrize(("mistake", "keys"), [("", 500), ("flag", 0), ("copy", 0)])
def test_only_the_advised_start_keeps_the_writes_after_a_failover(tmp_path, mistake, keys):
    old, new, watcher = free_ports(3)
    common = "appendonly yes\nappendfsync always\nrepl-diskless-sync-delay 0\n"
    seeds = {
        old: common,
        new: f"{common}replicaof 127.0.0.1 {old}\n",
        watcher: f"sentinel monitor m 127.0.0.1 {old} 1\nsentinel down-after-milliseconds m 2000\n",
    }

    def run(stack, port):
        folder = write(
            tmp_path / str(port), {"seed": f"bind 127.0.0.1\nport {port}\n{seeds[port]}"}
        )
        copy = (
            "cp seed own" if (mistake, port) == ("copy", watcher) else "[ -f own ] || cp seed own"
        )
        options = "--sentinel" if port == watcher else ""
        if (mistake, port) == ("flag", new):
            options = f"--replicaof 127.0.0.1 {old}"
        start(stack, "sh", "-c", f'cd "$0"; {copy}; exec redis-server ./own {options}', folder)
        until(lambda: "PONG" in cli(port, "ping"))

    def master():
        return int(cli(watcher, "sentinel", "get-master-addr-by-name", "m").split()[1])

    with ExitStack() as stack:
        run(stack, old)
        run(stack, new)
        until(lambda: "link_status:up" in cli(new, "info"))
        run(stack, watcher)
        until(lambda: "master-link-status\nok" in cli(watcher, "sentinel", "replicas", "m"))
        cli(old, "shutdown")
        until(lambda: master() == new)
        assert cli(new, "mset", *range(1000)).strip() == "OK"
    with ExitStack() as stack:
        for port in seeds:
            run(stack, port)
        if mistake == "copy":
            assert [cli(port, "role").split()[0] for port in (old, new)] == ["master", "master"]
        else:
            until(lambda: "link_status:up" in cli(old, "info") + cli(new, "info"))
        assert int(cli(master(), "dbsize")) == keys


def test_an_address_from_the_sentinels_is_no_unknown_input(tmp_path):
    script = f'{ASK}; [ -n "$m" ] || exit 1; redis-server --replicaof $m 6379'
    (row,) = audited(write(tmp_path, project(**scripted("b", script))))
    assert [d for d in row.checks[0].spec.diagnostics if denial_of(d).questions] == []


def test_a_command_in_the_start_sets_the_role_again(tmp_path):
    command = ["sh", "-c", f"{SERVER} & sleep 2; redis-cli {FOLLOW}; wait"]
    assert "send REPLICAOF again" in doubts(tmp_path, project(b={"command": command}))


@pytest.mark.parametrize(("script", "is_lost"), [(COPY, True), (COPY_ONCE, False)])
def test_another_service_may_overwrite_the_file(tmp_path, script, is_lost):
    files = project(s={"depends_on": {"init": {"condition": "service_completed_successfully"}}})
    content = yaml.safe_load(files["compose.yml"])
    content["services"]["init"] = {
        "image": "busybox",
        "command": ["sh", "-c", script],
        "volumes": ["./seed.tpl:/seed/redis.conf:ro", "./s:/data"],
    }
    files |= {"compose.yml": yaml.safe_dump(content), "seed.tpl": MONITOR}
    assert bool(doubts(tmp_path, files)) == is_lost


@pytest.mark.parametrize(
    ("lines", "is_lost"),
    [
        ("ProtectSystem=full", True),
        ("ReadOnlyDirectories=/", True),
        ("ProtectSystem=true", False),
        ("ProtectSystem=strict\nReadWritePaths=-/etc/redis", False),
    ],
)
def test_a_unit_may_protect_the_file(tmp_path, lines, is_lost):
    unit = f"[Service]\n{lines}\nExecStart=/usr/bin/redis-sentinel /etc/redis/sentinel.conf\n"
    found = doubts(tmp_path, {"sentinel.service": unit, "sentinel.conf": MONITOR})
    assert ("read-only" in found) == is_lost
