"""The hardware and software versions on which the figures were measured."""

import os
import platform
import re
import shutil
import subprocess
import tomllib
from collections.abc import Sequence
from datetime import UTC, datetime
from importlib.metadata import version
from pathlib import Path

import psutil

from benchmarks.tools import CRATE, ROOT


def facts(jar: Path | None) -> list[tuple[str, str]]:
    """Name and value of each fact."""
    load = ", ".join(f"{part:.1f}" for part in os.getloadavg())
    found = [
        ("date", f"{datetime.now(UTC):%Y-%m-%d %H:%M} UTC"),
        ("processor", f"{_processor()}, {os.cpu_count()} cores"),
        ("memory", f"{psutil.virtual_memory().total / 2**30:.0f} GiB"),
        ("load before", load),
        ("system", platform.platform(terse=True)),
        ("splitbrain", _said(["git", "-C", str(ROOT), "rev-parse", "--short", "HEAD"], r"\w+")),
        ("Python", platform.python_version()),
        ("llvmlite", version("llvmlite")),
        ("SPIN", _said(["spin", "-V"], r"Version ([\w. ]+\w)")),
        ("gcc", _said(["gcc", "--version"], r"(\d+\.\d+\.\d+)")),
        ("Stateright", _stateright_version()),
        ("rustc", _said(["rustc", "--version"], r"(\d+\.\d+\.\d+)")),
    ]
    if jar:
        tlc = ["java", "-cp", str(jar), "tlc2.TLC", "-h"]
        found.append(("Java", _said(["java", "-version"], r'version "(.+?)"')))
        found.append(("TLC", _said(tlc, r"TLC2? Version ([\d.]+)")))
    return found


def _stateright_version() -> str:
    if not shutil.which("cargo"):
        return "not measured, because cargo is not installed"
    manifest = tomllib.loads((CRATE / "Cargo.toml").read_text(encoding="utf-8"))
    return str(manifest["dependencies"]["stateright"]).removeprefix("=")


def _processor() -> str:
    """Linux does not tell Python."""
    told = Path("/proc/cpuinfo")
    text = told.read_text(encoding="utf-8") if told.exists() else ""
    found = re.search(r"^model name\s*: (.+)$", text, re.MULTILINE)
    return found[1] if found else platform.processor() or platform.machine()


def _said(command: Sequence[str], pattern: str) -> str:
    """The version that a program reports."""
    try:
        ran = subprocess.run(
            command, capture_output=True, text=True, timeout=60, check=False, encoding="utf-8"
        )
    except FileNotFoundError:
        return "not installed"
    found = re.search(pattern, ran.stdout + ran.stderr)
    return found[found.re.groups] if found else "unknown"
