"""The checkers that are compared: how each is made ready, started, and read."""

import json
import os
import re
import shutil
import sys
from pathlib import Path
from typing import Protocol

import psutil
from attrs import frozen

from benchmarks.running import Ran, run
from benchmarks.sizes import Size

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent
#: How well the C compiler is to do its work.
OPTIMISED = "-O2"
PEERS = HERE / "peers"
CRATE = PEERS / "stateright"
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "splitbrain-benchmarks"
#: For Python: the command line of splitbrain.
COMMAND = "from splitbrain.cli.main import main; main()"
#: For the shell: runs its arguments twice at once, and ends as the one that failed, if one did.
TWICE = '"$@" >/dev/null & other=$!; "$@"; code=$?; wait $other && exit $code'


def uncached(command: list[str], before: Path | None) -> list[str]:
    """A check that uses no cached tables, which releases up to 0.12.0 have."""
    return ["env", f"XDG_CACHE_HOME={os.devnull}", *command] if before else command


class ToolError(Exception):
    """A tool that is there, and failed."""


@frozen
class Counts:
    """The counts that a tool reports."""

    distinct: int
    transitions: int | None = None


class Tool(Protocol):
    """A checker with its options."""

    @property
    def name(self) -> str:
        """As the tables have it; no two tools share one."""

    def missing(self, size: Size) -> str:
        """Why it cannot be run here on this size; empty where it can."""

    def expected(self, size: Size) -> int | None:
        """The number of distinct states that it must find, where that is known."""

    def prepare(self, size: Size, place: Path) -> list[str]:
        """Do the unmeasured set-up in a directory, and return the command to measure there."""

    def read(self, ran: Ran) -> Counts:
        """Parse the counts from the tool's output. Raises ToolError where it did not come to
        its end."""


@frozen
class Splitbrain:
    """This checker: its command line in a new process."""

    engine: str
    workers: int | None = None
    symmetry: bool = False
    #: Two such searches side by side, which have nothing to do with each other.
    twice: bool = False
    #: Whether it is asked, too, if the goal stays within reach.
    progress: bool = False
    #: The Python in which another version is installed: that is run.
    before: Path | None = None

    @property
    def name(self) -> str:
        """The engine and its options."""
        crew = f", {self.workers} worker{'s' * (self.workers > 1)}" if self.workers else ""
        options = f"{', symmetry' * self.symmetry}{', twice at once' * self.twice}"
        options += ", recoverable" * self.progress
        return f"splitbrain {'before, ' * (self.before is not None)}{self.engine}{crew}{options}"

    def missing(self, size: Size) -> str:
        """Symmetry is for sizes of which others have counted the orbits."""
        if self.progress and not size.recoverable:
            return "no goal is stated"
        return "orbits are not known" if self.symmetry and size.orbits is None else ""

    def expected(self, size: Size) -> int | None:
        """Orbits under symmetry."""
        return size.orbits if self.symmetry else size.distinct

    def prepare(self, size: Size, place: Path) -> list[str]:
        """Kernels are compiled beforehand. Every run is a first check."""
        command = [str(self.before or sys.executable), "-c", COMMAND, "check", size.model]
        command += [*size.options, "--engine", self.engine, "--no-reduce", "--json"]
        if self.progress:
            command += ["--property", size.recoverable]
        if self.symmetry:
            command.append("--symmetry")
        if self.workers:
            command += ["--workers", str(self.workers)]
        if self.engine == "table":
            run([*command[:3], "warmup"], place)
        command = uncached(command, self.before)
        return ["sh", "-c", TWICE, "sh", *command] if self.twice else command

    def read(self, ran: Ran) -> Counts:
        """The JSON of `check`."""
        if ran.code:
            raise ToolError(_last_line(ran.err) or f"exit code {ran.code}")
        found = json.loads(ran.out)
        return Counts(found["distinct"], found["transitions"])


@frozen
class Spin:
    """SPIN with its exact store; the model is translated and compiled before it is measured."""

    breadth_first: bool

    @property
    def name(self) -> str:
        """The order of the search."""
        return f"SPIN, {'breadth' if self.breadth_first else 'depth'} first"

    def missing(self, size: Size) -> str:
        """It needs the C compiler too."""
        if not size.promela:
            return "there is no Promela model"
        absent = [program for program in ("spin", "gcc") if shutil.which(program) is None]
        return f"not installed: {', '.join(absent)}" if absent else ""

    def expected(self, size: Size) -> int | None:
        """Every state."""
        return size.distinct

    def prepare(self, size: Size, place: Path) -> list[str]:
        """One process leaves nothing to the partial order reduction: it is left out (NOREDUCE)."""
        memory = psutil.virtual_memory().available // 2**20
        compiler = ["gcc", OPTIMISED, "-w", "-DSAFETY", "-DNOREDUCE", f"-DMEMLIM={memory}"]
        if self.breadth_first:
            compiler.append("-DBFS")
        for command in (
            ["spin", "-a", *size.defines, str(PEERS / size.promela)],
            [*compiler, "-o", "pan", "pan.c"],
        ):
            ran = run(command, place)
            if ran.code:
                raise ToolError(_last_line(ran.out + ran.err))
        return [str(place / "pan"), "-m100000"]

    def read(self, ran: Ran) -> Counts:
        """The report of pan, which counts the way to the initial state as a transition."""
        stored = re.search(r"^\s*([\d.e+]+) states, stored", ran.out, re.MULTILINE)
        taken = re.search(r"^\s*([\d.e+]+) transitions", ran.out, re.MULTILINE)
        errors = re.search(r"errors: (\d+)", ran.out)
        if not (stored and taken and errors) or int(errors[1]):
            raise ToolError(_last_line(ran.err) or "pan found an error, or did not end")
        return Counts(int(float(stored[1])), int(float(taken[1])) - 1)


def build_crate() -> Path:
    """Build a copy of the crate in the cache, and return the folder of its programs.

    Cargo compiles again only if a file changed.
    """
    build = CACHE.absolute() / CRATE.name
    try:
        for source in (CRATE / "Cargo.toml", *CRATE.glob("src/**/*.rs")):
            copy = build / source.relative_to(CRATE)
            copy.parent.mkdir(parents=True, exist_ok=True)
            if not copy.exists() or copy.read_bytes() != source.read_bytes():
                shutil.copyfile(source, copy)
    except OSError as error:
        raise ToolError(f"{build}: {error.strerror}: set XDG_CACHE_HOME") from error
    ran = run(["cargo", "build", "--release", "--target-dir", "target"], build)
    if ran.code:
        raise ToolError(f"{build}: cargo build failed: {_last_line(ran.err)}")
    return build / "target/release"


@frozen
class Stateright:
    """Stateright with one thread. It stores 64-bit fingerprints instead of states."""

    breadth_first: bool

    @property
    def name(self) -> str:
        """The order of the search."""
        return f"Stateright, {'breadth' if self.breadth_first else 'depth'} first"

    def missing(self, size: Size) -> str:
        """The crate has two of the protocols, and is built with cargo."""
        if not size.name.startswith(("raft-", "two-phase-")):
            return "there is no Rust model"
        return "" if shutil.which("cargo") else "not installed: cargo"

    def expected(self, size: Size) -> int | None:
        """Every state."""
        return size.distinct

    def prepare(self, size: Size, place: Path) -> list[str]:
        """The crate is built before it is measured."""
        program = build_crate() / "stateright-models"
        return [str(program), size.name, "bfs" if self.breadth_first else "dfs"]

    def read(self, ran: Ran) -> Counts:
        """The generated states include the initial state."""
        counts = re.fullmatch(r"distinct=(\d+) generated=(\d+)\n", ran.out)
        if ran.code or not counts:
            raise ToolError(_last_line(ran.err) or f"no counts, exit code {ran.code}")
        return Counts(int(counts[1]), int(counts[2]) - 1)


@frozen
class Tlc:
    """TLC with two workers."""

    #: tla2tools.jar, if the user has one.
    jar: Path | None
    #: Whether it is asked, too, if every fair run comes to the goal.
    progress: bool = False

    @property
    def name(self) -> str:
        """The tool's label, with the kind of check."""
        return "TLC, 2 workers" + ", on every fair run" * self.progress

    def missing(self, size: Size) -> str:
        """The jar is the user's to give."""
        if not size.module:
            return "there is no TLA+ module"
        if self.progress and not size.eventually:
            return "not every fair run comes to the goal"
        if self.jar is None:
            return "not installed: name tla2tools.jar with --tlc or TLC_JAR"
        if not self.jar.is_file():
            return f"not installed: there is no file {self.jar}"
        return "" if shutil.which("java") else "not installed: java"

    def expected(self, size: Size) -> int | None:
        """Every state."""
        return size.distinct

    def prepare(self, size: Size, place: Path) -> list[str]:
        """TLC writes beside the module: it gets a copy."""
        shutil.copy(PEERS / f"{size.module}.tla", place)
        lines = ["INIT Init", "NEXT Next", f"INVARIANT {size.invariant}", "CONSTANTS"]
        if self.progress:
            lines[:2] = ["SPECIFICATION Spec", f"PROPERTY {size.eventually}"]
        text = "\n".join([*lines, *size.constants, ""])
        (place / f"{size.module}.cfg").write_text(text, encoding="utf-8")
        java = ["java", "-XX:+UseParallelGC", "-cp", str(self.jar), "tlc2.TLC"]
        return [*java, "-deadlock", "-workers", "2", size.module]

    def read(self, ran: Ran) -> Counts:
        """Parse the last line of counts, in which "generated" includes the initial state."""
        figures = re.findall(
            r"^(\d+) states generated, (\d+) distinct states found", ran.out, re.MULTILINE
        )
        if ran.code or not figures:
            raise ToolError(_last_line(ran.out + ran.err) or f"exit code {ran.code}")
        generated, distinct = figures[-1]
        return Counts(int(distinct), int(generated) - 1)


#: The rows to which floors.py and the ratios refer.
TABLE = Splitbrain("table", workers=1)
TABLE_2 = Splitbrain("table", workers=2)
TABLE_TWICE = Splitbrain("table", workers=1, twice=True)
TABLE_SYMMETRY = Splitbrain("table", workers=1, symmetry=True)
TABLE_PROGRESS = Splitbrain("table", workers=1, progress=True)
REFERENCE = Splitbrain("reference")
SPIN_DEPTH, SPIN_BREADTH = Spin(breadth_first=False), Spin(breadth_first=True)
STATERIGHT_DEPTH = Stateright(breadth_first=False)
STATERIGHT_BREADTH = Stateright(breadth_first=True)
COMPILED_PEERS: list[Tool] = [SPIN_DEPTH, SPIN_BREADTH, STATERIGHT_DEPTH, STATERIGHT_BREADTH]
BRIEF_TOOLS: list[Tool] = [TABLE, *COMPILED_PEERS]


def tools(jar: Path | None, reference: bool, before: Path | None = None) -> list[Tool]:
    """All that are compared, in the order of the table."""
    return [
        TABLE,
        *([Splitbrain("table", workers=1, before=before)] if before else []),
        TABLE_2,
        TABLE_TWICE,
        TABLE_SYMMETRY,
        TABLE_PROGRESS,
        Splitbrain("table", workers=2, symmetry=True),
        Splitbrain("auto"),
        *([REFERENCE] if reference else []),
        *COMPILED_PEERS,
        Tlc(jar),
        Tlc(jar, progress=True),
    ]


def _last_line(text: str) -> str:
    lines = [line.strip() for line in text.splitlines() if line.strip()]
    return lines[-1] if lines else ""
