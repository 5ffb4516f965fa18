"""Compilers that some examples need."""

import os
import shutil
import subprocess

import pytest

from splitbrain.cli.commands.projects import harness_files
from tests.support.places import ROOT

#: Go's build cache is under XDG_CACHE_HOME, which the tests point at /dev/null.
ENVIRONMENT = {name: value for name, value in os.environ.items() if name != "XDG_CACHE_HOME"}
# No JVM of a test runs long enough to repay its optimising compiler.
ENVIRONMENT["JAVA_TOOL_OPTIONS"] = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"


def run(command, folder, stdin=""):
    """Run a program to its end, and capture its output."""
    return subprocess.run(
        command, cwd=folder, env=ENVIRONMENT, input=stdin, capture_output=True, encoding="utf-8"
    )


def require(command, folder):
    """Skip the test unless the command succeeds. With SPLITBRAIN_TOOLCHAINS=required, fail it."""
    stop = pytest.fail if os.environ.get("SPLITBRAIN_TOOLCHAINS") == "required" else pytest.skip
    try:
        result = run(command, folder)
    except OSError as error:
        stop(f"needs {command[0]}: {error.strerror}")
    if result.returncode:
        stop(f"{' '.join(command)} failed: {(result.stdout + result.stderr)[-500:]}")


def write_harness(kind, folder):
    """Give a folder the harness that `splitbrain new --adapter KIND` writes."""
    for path, text in harness_files(kind, folder).items():
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")


def copy_example(name, parent):
    """Copy an example and the harnesses, so that a build writes nothing into the source tree."""
    built = shutil.ignore_patterns("target", "driver", "overlay")
    for each in (name, "starters"):
        shutil.copytree(ROOT / "examples/implementations" / each, parent / each, ignore=built)
    return parent / name
