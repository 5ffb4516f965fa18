"""Starts real servers, and waits for their replies."""

import subprocess
import time

from tests.support.processes import HUNG


def until(condition):
    deadline = time.monotonic() + HUNG
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.2)


def run(*words):
    """The output of a command, with its standard error."""
    options = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "encoding": "utf-8"}
    return subprocess.run([*map(str, words)], check=False, **options).stdout


def start(stack, *words):
    process = subprocess.Popen(
        [*map(str, words)], stdout=subprocess.DEVNULL, stderr=subprocess.STDOUT
    )
    stack.callback(kill, process)
    return process


def kill(*processes):
    for process in processes:
        process.kill()
        process.wait()


def cli(port, *words):
    return run("redis-cli", "-h", "127.0.0.1", "-p", port, *words)
