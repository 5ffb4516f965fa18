"""Write a trace to a file; the ending of the name decides the format."""

from collections.abc import Callable
from pathlib import Path
from shutil import which

import graphviz
from attrs import evolve

from splitbrain.traces.diagrams.dot import image, to_dot
from splitbrain.traces.diagrams.drawing import draw
from splitbrain.traces.diagrams.html import to_html
from splitbrain.traces.diagrams.mermaid import to_mermaid
from splitbrain.traces.diagrams.pinned import graph
from splitbrain.traces.diagrams.svg import to_svg
from splitbrain.traces.errors import TraceError
from splitbrain.traces.formats import itf, jsonl, schedule
from splitbrain.traces.formats.files import write_whole
from splitbrain.traces.formats.signatures import TEXT_FOOTER, signed_pdf, signed_png
from splitbrain.traces.text.trace_text import trace_text
from splitbrain.traces.trace import Trace


def render(trace: Trace, path: Path | str, *, all_fields: bool = False) -> None:
    """Write a trace to a file. If this fails, no partial file remains.

    Args:
        trace: A run from `CheckReport.traces` or `Simulation.trace`.
        path: The file. Its extension selects the format, as for `--out`: for example `.svg`,
            `.html`, `.txt` or `.trace`.
        all_fields: Draw every change of a local state, even in a crowded or folded step.

    Raises:
        TraceError: The extension is unknown, the file cannot be written, or the format needs
            Graphviz and that is not installed.

    Example:
        ```python
        from splitbrain import check
        from splitbrain.models.bully.model import Bully
        from splitbrain.traces.render import render

        report = check(Bully(votes="off"), properties=("election_safety",))
        assert report.verdict == "violated"
        render(report.traces["election_safety"], "two-leaders.svg")
        ```
    """
    writable(path)
    if all_fields:
        steps = tuple(evolve(step, unseen=()) for step in trace.steps)
        trace = evolve(trace, steps=steps, auxiliary=(), unfolded=True)
    target = Path(path)
    write_whole(target, _WRITERS[target.suffix.lower()](trace, target), is_named=True)


def writable(path: Path | str) -> None:
    """Raise TraceError unless a trace can be written under this name: to ask before a search."""
    target = Path(path)
    ending = target.suffix.lower()
    if ending not in _WRITERS:
        raise TraceError(
            f"{target}: cannot infer the format from the extension {ending or '(none)'}; use one of"
            f" {', '.join(_WRITERS)}"
        )
    if not target.parent.is_dir():
        raise TraceError(f"{target}: there is no directory {target.parent}")
    if ending in (".png", ".pdf") and which("dot") is None:
        raise _without_graphviz(target)


def _graphviz(trace: Trace, target: Path) -> bytes:
    try:
        return image(graph(draw(trace)), target.suffix, target)
    except graphviz.ExecutableNotFound:
        raise _without_graphviz(target) from None


def _without_graphviz(target: Path) -> TraceError:
    return TraceError(
        f"{target}: {target.suffix} needs Graphviz, and its program `dot` is not "
        "on the PATH; install Graphviz, or write .svg, which works without it"
    )


_WRITERS: dict[str, Callable[[Trace, Path], bytes]] = {
    ".svg": lambda trace, _: to_svg(draw(trace)).encode(),
    ".html": lambda trace, _: to_html(trace).encode(),
    ".mmd": lambda trace, _: to_mermaid(trace).encode(),
    ".png": lambda trace, target: signed_png(_graphviz(trace, target)),
    ".pdf": lambda trace, target: signed_pdf(_graphviz(trace, target)),
    ".dot": lambda trace, _: to_dot(trace).encode(),
    ".gv": lambda trace, _: to_dot(trace).encode(),
    ".txt": lambda trace, _: f"{trace_text(trace)}\n{TEXT_FOOTER}".encode(errors="replace"),
    ".trace": lambda trace, _: schedule.dump(trace).encode(),
    ".json": lambda trace, _: itf.dump(trace).encode(),
    jsonl.SUFFIX: jsonl.dump,
}
