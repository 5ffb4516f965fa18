"""Fixes the hash seed of the command, so that a constant such as `list(PEERS)` never varies."""

import os
import sys

_VARIABLE = "PYTHONHASHSEED"
#: Python reads this as 0. The spelling tells our seed from one that the user has set.
_FIXED_SEED = "000"


def restart_with_fixed_seed() -> None:
    """Replace this process by one with the fixed seed, unless it has a seed or cannot be replaced."""
    arguments = sys.argv[1:]
    # A program that runs the command with arguments of its own must not start again.
    is_command = sys.orig_argv[len(sys.orig_argv) - len(arguments) :] == arguments
    if os.environ.get(_VARIABLE) or not (is_command and sys.executable):
        return
    command = [sys.executable, *sys.orig_argv[1:]]
    environment = os.environ | {_VARIABLE: _FIXED_SEED}
    try:
        if sys.platform == "win32":
            sys.exit(_run_as_child(command, environment))
        os.execve(sys.executable, command, environment)
    except OSError:
        # The verdict is true of the constants that any seed gives.
        return


def _run_as_child(command: list[str], environment: dict[str, str]) -> int:
    """Windows cannot replace a process. The child gets Ctrl-C from the console too."""
    import signal
    import subprocess

    child = subprocess.Popen(command, env=environment)
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    return child.wait()


def users_environment() -> dict[str, str]:
    """The environment variables without the fixed seed, for a program of the user."""
    environment = dict(os.environ)
    if environment.get(_VARIABLE) == _FIXED_SEED:
        del environment[_VARIABLE]
    return environment
