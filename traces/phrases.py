"""Keeps the parts of an outline short."""

from collections.abc import Iterable, Sequence

from splitbrain.traces.plain import order
from splitbrain.traces.scope import listed

#: A list that is more than one item longer is cut to this length.
MOST_LISTED = 6


def clipped(text: str, longest: int) -> str:
    """The beginning of a long text. It ends between two words if it can, so no number is cut."""
    if len(text) <= longest:
        return text
    words, _, _ = text[:longest].rpartition(" ")
    return f"{words} …" if len(words) > longest // 3 else f"{text[:longest]}…"


def at_most(texts: Sequence[str]) -> str:
    """The first of some texts, and the number of the others."""
    if len(texts) > MOST_LISTED + 1:
        texts = [*texts[:MOST_LISTED], f"and {len(texts) - MOST_LISTED} more"]
    return ", ".join(texts)


def lanes_text(lanes: Iterable[str]) -> str:
    """Each of these processes once: `n1 n2`, or `client 1 and server 2`."""
    names = sorted(set(lanes), key=order)
    return listed(names) if any(" " in name for name in names) else " ".join(names)
