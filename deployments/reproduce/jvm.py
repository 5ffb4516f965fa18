"""Runs the classes of a Java distribution that has the folders `bin` and `lib`."""

import shutil
from collections.abc import Mapping
from pathlib import Path

from splitbrain.reproduce.sandbox import search_path

#: Seconds for a JVM to start on a busy machine.
STARTUP = 180
_SMALL = (
    *("-Xmx192m", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-XX:TieredStopAtLevel=1"),
    *("-XX:Tier3InvocationThreshold=2000", "-XX:Tier3MinInvocationThreshold=1000"),
)
#: By default a JVM warns on stdout, where a client writes its replies. Java 25 does so whenever a
#: class data archive is used with `--add-opens`.
_WARNINGS_TO_STDERR = ("-Xlog:disable", "-Xlog:all=warning:stderr")


def _home(program: str) -> Path:
    return Path(program).resolve().parent.parent


def jars(program: str, pattern: str) -> str:
    """Return the names of the matching jars, which include the version."""
    folder = _home(program) / "lib"
    return " ".join(sorted(jar.name for jar in folder.glob(pattern))) or f"no {pattern} in {folder}"


def missing_jdk() -> str:
    """Return what to install if there is no JDK, or ""."""
    found = all(shutil.which(tool, path=search_path()) for tool in ("java", "javac"))
    return "" if found else "it needs JDK 17 or later on PATH"


def java(program: str, *arguments: object) -> list[str]:
    """Return the command of a small JVM. It uses the class data archive `classes.jsa`, if any."""
    home = _home(program)
    archive = [f"-XX:SharedArchiveFile={file}" for file in home.glob("classes.jsa")]
    options = *_SMALL, *_WARNINGS_TO_STDERR, *archive
    return ["java", *options, "-cp", f"{home}/lib/*", *map(str, arguments)]


def write_properties(file: Path, settings: Mapping[str, object]) -> Path:
    """Write a Java properties file, and return its path."""
    lines = (f"{k}={str(v).lower() if isinstance(v, bool) else v}\n" for k, v in settings.items())
    file.write_text("".join(lines), encoding="utf-8")
    return file
