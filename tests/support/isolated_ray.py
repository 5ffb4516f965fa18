"""Runs Ray for tests in namespaces of their own. Linux only.

Ray contacts outside addresses when it starts, so the network namespace has only a loopback interface.
The PID namespace ends all of Ray's processes with the program.
"""

import fcntl
import os
import socket
import struct
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from tempfile import TemporaryDirectory
from typing import Any

#: Runs Python in new namespaces; the program must then enter `isolated`.
PYTHON = ("unshare", "-Urnpf", "--kill-child", "--mount-proc", sys.executable)
_SIOCSIFFLAGS, _IFF_UP = 0x8914, 1


def is_isolated() -> bool:
    """Whether this is the first process of a PID namespace, and no interface is up."""
    with open("/proc/net/fib_trie", encoding="utf-8") as addresses:
        return os.getpid() == 1 and "LOCAL" not in addresses.read()


@contextmanager
def isolated() -> Iterator[None]:
    """Bring the loopback interface up, and keep Ray's files in a temporary directory."""
    if not is_isolated():
        raise RuntimeError(f"Ray must be isolated: run this with {' '.join(PYTHON)}")
    with socket.socket() as control:
        fcntl.ioctl(control, _SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", _IFF_UP))
    # The paths of Ray's sockets must be short.
    with TemporaryDirectory(dir="/tmp", ignore_cleanup_errors=True) as directory:
        os.environ.pop("RAY_ADDRESS", None)
        os.environ.update(HOME=directory, RAY_TMPDIR=directory, RAY_USAGE_STATS_ENABLED="0")
        yield


@contextmanager
def cluster_of(*cpus: int) -> Iterator[Any]:
    """A Ray cluster on this machine, with a node for each number of CPUs. Requires `isolated`."""
    from ray.cluster_utils import Cluster

    cluster = Cluster()
    try:
        for count in cpus:
            cluster.add_node(num_cpus=count, include_dashboard=False, object_store_memory=1 << 30)
        yield cluster
    finally:
        cluster.shutdown()
