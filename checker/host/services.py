"""Private servers on Unix sockets, which leave no process or file behind."""

import atexit
import json
import os
import re
import shutil
import signal
import stat
import sys
import tempfile
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from subprocess import PIPE, Popen
from typing import Any

from splitbrain.host.exiting import closed_at_exit

#: A socket's path has about 100 bytes at most, and servers read a comma or a space as a separator.
_SOCKET_PARENT = re.compile(r"[\w./-]{1,60}", re.ASCII)
_FALLBACK_PARENT = "/tmp"
_UNPRIVILEGED = "nobody"
#: The second is the most that macOS grants.
_DESCRIPTOR_LIMITS = (65_536, 10_240)


class Service:
    """A folder, and the programs that run in it. As root, they run as nobody. Raises OSError."""

    def __init__(self) -> None:
        if sys.platform == "win32":
            raise OSError("Windows is not supported: use WSL")
        self._account = _account()
        self._owner = os.getpid()
        self._supervisor: Popen[bytes] | None = None
        parent = _parent_folder(is_for_others=bool(self._account))
        self.folder = Path(tempfile.mkdtemp(prefix="splitbrain-server-", dir=parent))
        self._log = os.open(self.folder / "log", os.O_RDWR | os.O_CREAT | os.O_APPEND, 0o600)
        closed_at_exit.add(self)
        atexit.register(self.close)

    def start(self, commands: Sequence[Sequence[str]]) -> None:
        """Run commands in turn, until one fails. They own the files that the folder has by now."""
        if self._account:
            for path in (*self.folder.iterdir(), self.folder):
                os.chown(path, self._account["user"], self._account["group"])
        kept = {
            name: os.environ[name] for name in ("PATH", "LD_LIBRARY_PATH") if name in os.environ
        }
        options = {"cwd": str(self.folder), "env": {"LC_ALL": "C", **kept}, **self._account}
        script = Path(__file__).with_name("supervisor.py")
        self._supervisor = Popen(
            [sys.executable, "-I", "-S", str(script), json.dumps([commands, options])],
            stdin=PIPE,
            stdout=self._log,
            stderr=self._log,
            start_new_session=True,
        )

    def check(self) -> None:
        """Raise OSError with the last output if the commands have ended."""
        if self._supervisor and self._supervisor.poll() is not None:
            lines = os.pread(self._log, 1 << 20, 0).decode(errors="replace").strip().splitlines()
            raise OSError(" ".join(lines[-3:]) or "it has exited without a message")

    def close(self) -> None:
        """Stop the programs and remove the folder."""
        if os.getpid() != self._owner or self not in closed_at_exit:
            return
        closed_at_exit.discard(self)
        if self._supervisor:
            # A forked process may keep the pipe open.
            self._supervisor.terminate()
            self._supervisor.communicate()
        os.close(self._log)
        shutil.rmtree(self.folder, ignore_errors=True)


def _account() -> dict[str, Any]:
    """The arguments of `Popen` that drop the privileges of root."""
    import pwd

    if os.geteuid() != 0:
        return {}
    try:
        entry = pwd.getpwnam(_UNPRIVILEGED)
    except KeyError:
        raise OSError(f"there is no user {_UNPRIVILEGED}: add it, or do not run as root") from None
    return {"user": entry.pw_uid, "group": entry.pw_gid, "extra_groups": []}


def _parent_folder(*, is_for_others: bool) -> str:
    folder = Path(tempfile.gettempdir()).resolve()
    is_public = all(each.stat().st_mode & stat.S_IXOTH for each in (folder, *folder.parents))
    if _SOCKET_PARENT.fullmatch(str(folder)) and (is_public or not is_for_others):
        return str(folder)
    return _FALLBACK_PARENT


def suspend(process: int) -> None:
    """Stop a process of a service until `resume`. Raises OSError."""
    os.kill(process, signal.SIGSTOP)


def resume(process: int) -> None:
    """Let a suspended process continue, if it still exists."""
    with suppress(ProcessLookupError):
        os.kill(process, signal.SIGCONT)


def interrupt(process: int) -> None:
    """Send SIGINT to a process of a service. Raises OSError."""
    os.kill(process, signal.SIGINT)


def allow_many_descriptors() -> None:
    """Raise the limit on open files. If the system refuses, it stays."""
    import resource

    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    for limit in (*_DESCRIPTOR_LIMITS, hard):
        with suppress(OSError, ValueError):
            if 0 <= soft < limit:
                resource.setrlimit(resource.RLIMIT_NOFILE, (limit, hard))
            return
