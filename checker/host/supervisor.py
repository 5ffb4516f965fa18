"""A script that runs commands in a folder until its input closes, and then removes the folder.

The input closes however the parent ends, also by SIGKILL. `services.py` starts it.
"""

import json
import os
import shutil
import signal
import sys
from contextlib import suppress
from select import select
from subprocess import DEVNULL, Popen, TimeoutExpired
from typing import Any

_POLL_SECONDS = 0.05
#: PostgreSQL kills its own unresponsive children after five seconds.
_QUIT_SECONDS = 15


def _succeeds(command: list[str], options: dict[str, Any], signals: list[int]) -> bool:
    process = Popen(command, stdin=DEVNULL, process_group=0, **options)
    while process.poll() is None:
        if signals or select([sys.stdin], [], [], _POLL_SECONDS)[0]:
            # SIGKILL would leave shared memory behind.
            process.send_signal(signal.SIGQUIT)
            with suppress(TimeoutExpired):
                process.wait(_QUIT_SECONDS)
            with suppress(OSError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()
            return False
    return process.returncode == 0


def _main() -> None:
    commands, options = json.loads(sys.argv[1])
    signals: list[int] = []
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda received, frame: signals.append(received))
    try:
        for command in commands:
            if not _succeeds(command, options, signals):
                break
    except OSError as error:
        sys.exit(str(error))
    finally:
        shutil.rmtree(options["cwd"], ignore_errors=True)


if __name__ == "__main__":
    _main()
