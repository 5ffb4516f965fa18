"""The reader rejects the lines on which the server exits. A release test asks the real server."""

import shutil
import subprocess

import pytest

from splitbrain.errors import ConfigurationError
from tests.support.processes import HUNG
from tests.support.systems import configured, write

ACCEPTED = (
    *(
        'save ""',
        "save 900 1 60 0",
        'save "900 1"',
        "SAVE 1 1",
        "appendonly YES",
        'appendonly "no"',
    ),
    *("appendfsync Always", "min-slaves-to-write 0", "requirepass #word", "replicaof no one"),
    *("cluster-node-timeout 4294967296", 'rename-command KEYS ""'),
    *("sentinel auth-pass m #word", "sentinel resolve-hostnames yes", f"sentinel myid {'z' * 40}"),
)
REJECTED = (
    *("save no", "save 900", "save 0 1", "save 1 -1", 'save "" # none', "save no\nsave 1 1"),
    *("appendonly true", "appendonly", "appendonly=yes", "appendonly: yes", "appendonly = yes"),
    *("appendfsync never", "min-replicas-to-write -1", "min-replicas-to-write 01"),
    *("min-replicas-max-lag 1s", "replica-priority +1", "replica-priority 2147483648"),
    *("cluster-node-timeout 5s", "cluster-node-timeout 5000 # ms", "replicaof 127.0.0.1 1"),
    *(
        "replicaof 127.0.0.1:1",
        "requirepass a b",
        "masterauth",
        "rename-command CONFIG",
        "hz 1 # x",
    ),
    *(
        "sentinel myid short",
        "sentinel monitor n 127.0.0.1 1 0",
        "sentinel monitor m 127.0.0.1 1 2",
    ),
    *("sentinel auth-pass other x", "sentinel auth-pass x", "sentinel resolve-hostnames true"),
    *("sentinel failover-timeout m 0", "sentinel down-after-milliseconds m -1"),
    "sentinel monitor n 127.0.0.1 70000 2",
)
#: Redis 8 first offers these to its modules, so it rejects them only after it has started to listen.
LATE = ("appendonly: yes", "rename-command CONFIG")


def settings(folder, line):
    kind = "sentinel" if line.startswith("sentinel") else "cluster"
    first = "sentinel monitor m 127.0.0.1 1 2" if kind == "sentinel" else "cluster-enabled yes"
    return f"redis-{kind}", write(folder, {"redis.conf": f"{first}\n{line}\n"}) / "redis.conf"


@pytest.mark.parametrize("line", ACCEPTED)
def test_accepted(tmp_path, line):
    assert configured(*settings(tmp_path, line)).checks


@pytest.mark.parametrize("line", REJECTED)
def test_rejected(tmp_path, line):
    with pytest.raises(ConfigurationError, match=r"redis\.conf:2: "):
        configured(*settings(tmp_path, line))


@pytest.mark.release
@pytest.mark.skipif(not shutil.which("redis-server"), reason="redis-server is not installed")
@pytest.mark.parametrize("line", sorted({*ACCEPTED, *REJECTED}.difference(LATE)))
def test_the_server_agrees(tmp_path, line):
    """Without a port, a server that accepts its settings exits before it opens any connection."""
    model, path = settings(tmp_path, line)
    command = ["redis-server", path, "--port", "0", "--bind", "127.0.0.1"]
    command += ["--sentinel"] * (model == "redis-sentinel")
    run = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, timeout=HUNG)
    assert ("FATAL CONFIG" in run.stdout + run.stderr) == (line in REJECTED)
