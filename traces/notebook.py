"""HTML for Jupyter. Importing this module lets traces display themselves, and loads no renderer."""

from typing import Any

from attrs import evolve

from splitbrain.traces.trace import MIME_WRITERS, Trace


def trace_html(trace: Trace) -> str:
    """The diagram of a trace."""
    return fragment("diagram", trace)


def fragment(macro: str, *arguments: Any) -> str:
    """Render a macro of `notebook.html`."""
    from splitbrain.traces.diagrams.html import templates

    module = templates().get_template("notebook.html").make_module({"image": _image})
    return str(getattr(module, macro)(*arguments))


def _image(trace: Trace) -> str:
    """A data URL. Unlike inline SVG, an image shares no styles with the page or other diagrams."""
    from base64 import b64encode

    from splitbrain.traces.diagrams.drawing import draw
    from splitbrain.traces.diagrams.svg import to_svg

    title = trace.model.rpartition(".py:")[2].removeprefix("__main__:")
    svg = to_svg(draw(evolve(trace, model=title)))
    return f"data:image/svg+xml;base64,{b64encode(svg.encode()).decode()}"


def _text(trace: Trace) -> str:
    from splitbrain.traces.text.trace_text import trace_text

    return trace_text(trace)


MIME_WRITERS.update({"text/html": trace_html, "text/plain": _text})
