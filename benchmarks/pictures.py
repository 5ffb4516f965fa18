"""The heights of the catalogue's diagrams: `python -m benchmarks.pictures`."""

from collections.abc import Iterator
from statistics import median

from splitbrain.catalogue.catalogue import model_of_bug, read
from splitbrain.catalogue.fixes import fix_of
from splitbrain.loading.registry import installed
from splitbrain.runs.rerun import rerun
from splitbrain.traces import schedule
from splitbrain.traces.drawing import draw
from splitbrain.traces.trace import Trace

PIXELS_PER_POINT = 4 / 3
SCREEN_PIXELS = 1_080


def catalogued_traces() -> Iterator[tuple[str, Trace]]:
    """The name of each bug, and its stored counterexample compared with its control."""
    for model in installed():
        catalogue = read(model)
        for bug in catalogue.bugs:
            stored = schedule.load(catalogue.stored_trace(bug).read_text(encoding="utf-8"))
            trace, outcome = rerun(stored, model_of_bug(model, bug), controls=fix_of(model, bug))
            assert trace, outcome.why
            yield catalogue.full_name(bug), trace


def main() -> None:
    pictures = [draw(trace) for _, trace in catalogued_traces()]
    heights = [picture.height * PIXELS_PER_POINT for picture in pictures]
    widths = [picture.width * PIXELS_PER_POINT for picture in pictures]
    fitting = sum(height <= SCREEN_PIXELS for height in heights)
    print(f"median: {median(heights):,.0f} pixels tall and {median(widths):,.0f} wide")
    print(f"{fitting} of {len(heights)} are at most {SCREEN_PIXELS:,} pixels tall")


if __name__ == "__main__":
    main()
