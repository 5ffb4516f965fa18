"""The folder of `audit --out`. Only files that an earlier audit wrote are replaced or removed."""

import os
import re
from collections.abc import Collection, Iterable, Sequence
from contextlib import suppress
from itertools import count

from attrs import define, evolve, field

from splitbrain.audit.judgement import Judgement
from splitbrain.configuration.discovery.walking import OUTPUT_MANIFEST, manifest_entry, read_lines
from splitbrain.errors import UsageError
from splitbrain.host.ospath import Path
from splitbrain.traces.formats.files import require_expendable, write_whole
from splitbrain.traces.naming import named
from splitbrain.traces.render import render
from splitbrain.traces.trace import Trace


def _is_manifest(file: os.PathLike[str]) -> bool:
    return all(re.match("[0-9a-f]{64} ", line) for line in read_lines(Path(file)))


@define
class OutputFolder:
    """A folder whose manifest has the digest and name of each file that the audit wrote."""

    path: Path
    #: For each judgement and finding, by position, the name of its trace's files.
    pages: dict[tuple[int, int], str] = field(factory=dict, init=False)
    #: The names whose trace `splitbrain reproduce` accepts.
    stageable: set[str] = field(factory=set, init=False)
    _staged: dict[int, Trace | None] = field(factory=dict, init=False)

    def __attrs_post_init__(self) -> None:
        try:
            self.path.mkdir(parents=True, exist_ok=True)
        except OSError as error:
            raise UsageError(f"{self.path}: cannot be created: {error.strerror}") from None

    def require_room(self, reports: Iterable[str], inputs: Sequence[Path | str]) -> None:
        """Raise TraceError if `clear`, or a report of one of these names, would destroy a file."""
        earlier = self._earlier_files()
        for file in (*earlier, *(self.path / name for name in reports)):
            # A shell leaves an empty file if stdout goes to the report's name.
            require_expendable(file, inputs, is_own=lambda f: f in earlier or not f.stat().st_size)
        require_expendable(self.path / OUTPUT_MANIFEST, inputs, is_own=_is_manifest)

    def clear(self, reports: Collection[str]) -> None:
        """Make room for the reports, and remove the previous audit. Raises TraceError or OSError."""
        self.require_room(reports, ())
        for file in (*self._earlier_files(), *(self.path / name for name in reports)):
            file.unlink(missing_ok=True)
        write_whole(self.path / OUTPUT_MANIFEST, b"", is_named=True)

    def _earlier_files(self) -> list[Path]:
        """The files of the previous audit that nobody has edited."""
        listed = set(read_lines(self.path / OUTPUT_MANIFEST))
        files = []
        for name in {line.partition(" ")[2] for line in listed}:
            file = self.path / name
            with suppress(OSError, ValueError):
                if not file.is_symlink() and file.is_file() and manifest_entry(file) in listed:
                    files.append(file)
        return [file for file in files if file.parent == self.path]

    def write(self, name: str, text: str) -> None:
        """Write a report under its fixed name. Raises TraceError."""
        write_whole(self.path / name, text.encode())
        self._record(self.path / name)

    def unused_stem(self, wanted: str, extensions: Iterable[str]) -> str:
        """Return a file name, without extension, that overwrites nothing."""
        stem = re.sub(r"[^\w.-]+", "-", wanted).strip("-.")[:60] or "cluster"
        stems = (f"{stem}-{number}" if number > 1 else stem for number in count(1))
        return next(
            s for s in stems if not any(os.path.lexists(self.path / f"{s}{e}") for e in extensions)
        )

    def write_traces(self, judgements: Sequence[Judgement]) -> list[Judgement]:
        """Write each finding's counterexample, and return the judgements with their diagrams."""
        return [self._write_traces(number, j) for number, j in enumerate(judgements)]

    def _write_traces(self, number: int, judgement: Judgement) -> Judgement:
        # Only `--out` needs the staging code.
        from splitbrain.reproduce.selection import reproducible

        name = judgement.cluster or Path(judgement.place.file).stem
        name = "index-cluster" if name == "index" else name
        for position, finding in enumerate(judgement.findings):
            if finding.trace is None:
                continue
            # Clusters with equal parameters share their trace objects.
            if id(finding.trace) not in self._staged:
                self._staged[id(finding.trace)] = reproducible(finding.trace)
            staged = self._staged[id(finding.trace)]
            stored = named(staged or finding.trace, finding.hosts)
            drawn = finding.compared(stored)
            traces = {".svg": drawn, ".html": drawn, ".trace": stored}
            first = position == 0 and finding.diagnostic.severity == "error"
            rule = finding.diagnostic.rule.rpartition("/")[2]
            stem = self.unused_stem(name if first else f"{name[:30]}.{rule}", traces)
            for extension, trace in traces.items():
                render(trace, self.path / f"{stem}{extension}")
                self._record(self.path / f"{stem}{extension}")
            self.pages[number, position] = stem
            if staged:
                self.stageable.add(stem)
            if first:
                judgement = evolve(judgement, picture=(self.path / f"{stem}.svg").as_posix())
        return judgement

    def _record(self, file: Path) -> None:
        with (self.path / OUTPUT_MANIFEST).open("a", encoding="utf-8") as manifest:
            manifest.write(f"{manifest_entry(file)}\n")
