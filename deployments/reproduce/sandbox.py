"""Runs a job as process 1 of new user, network, mount and PID namespaces.

The job exits when its standard input closes, which happens however the caller ends. The kernel then
kills every other process in the namespace, and frees its network and files.
"""

import os
import pickle
import shutil
import subprocess
import sys
import threading
import traceback
from collections.abc import Callable
from contextlib import suppress
from typing import Any, cast

from splitbrain.errors import SplitbrainError, UsageError

Emit = Callable[[Any], None]

_UNSHARE = (
    *("unshare", "--user", "--map-root-user", "--net", "--ipc"),
    *("--pid", "--fork", "--kill-child", "--mount-proc"),
)
_TOOLS = {"unshare": "util-linux", "nsenter": "util-linux", "mount": "mount", "ip": "iproute2"}


def search_path() -> str:
    """Return PATH with absolute entries, and the directories in which Debian keeps `ip`."""
    return os.pathsep.join([*map(os.path.abspath, os.get_exec_path()), "/usr/sbin", "/sbin"])


def _environment() -> dict[str, str]:
    """Omit the caller's variables: proxies and client settings could name a real cluster."""
    loader = {name: os.environ[name] for name in ["LD_LIBRARY_PATH"] if name in os.environ}
    modules = os.pathsep.join(map(os.path.abspath, sys.path))
    return {"PATH": search_path(), "PYTHONPATH": modules, "PYTHONUTF8": "1", **loader}


def check_platform() -> None:
    """Raise UsageError unless this machine can create the sandbox."""
    if sys.platform != "linux":
        raise UsageError(
            f"reproduce needs Linux namespaces, which {sys.platform} lacks; use a Linux machine"
        )
    for tool, package in _TOOLS.items():
        if not shutil.which(tool, path=search_path()):
            raise UsageError(f"{tool} is not on PATH; install the package {package}")
    probe = subprocess.run(
        [*_UNSHARE, "ip", "link", "add", "type", "veth"],
        env=_environment(),
        capture_output=True,
        text=True,
        check=False,
        encoding="utf-8",
    )
    if probe.returncode:
        raise UsageError(
            f"cannot create an isolated network ({probe.stderr.strip()}), so no server was started;"
            " use a machine that allows unprivileged user namespaces and has the veth module"
        )


def run_isolated[T](job: Callable[[Emit], T], on_event: Emit = lambda event: None) -> T:
    """Return the result of a picklable job. It is called with a function that reports an event."""
    # A session of its own keeps Ctrl-C from the sandbox. Leaving the block closes its input and waits.
    with subprocess.Popen(
        [*_UNSHARE, sys.executable, "-P", "-m", __name__],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        env=_environment(),
        cwd="/",
        start_new_session=True,
    ) as child:
        assert child.stdin
        assert child.stdout
        pickle.dump(job, child.stdin)
        child.stdin.flush()
        while True:
            try:
                kind, value = pickle.load(child.stdout)
            except EOFError, pickle.UnpicklingError:
                raise SplitbrainError("the sandbox exited without a result") from None
            if kind == "error":
                raise value
            if kind == "result":
                return cast(T, value)
            on_event(value)


def _exit_with_caller() -> None:
    os.read(0, 1)
    os._exit(1)


def _serve() -> None:
    channel = os.fdopen(os.dup(1), "wb")
    os.dup2(2, 1)

    def send(kind: str, value: object) -> None:
        channel.write(pickle.dumps((kind, value)))
        channel.flush()

    try:
        job = pickle.load(sys.stdin.buffer)
        threading.Thread(target=_exit_with_caller, daemon=True).start()
        send("result", job(lambda event: send("event", event)))
    except UsageError as error:
        send("error", error)
    except Exception:
        send("error", SplitbrainError(f"internal error in the sandbox:\n{traceback.format_exc()}"))


if __name__ == "__main__":
    with suppress(BrokenPipeError):
        _serve()
    os._exit(0)
