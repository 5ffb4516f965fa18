"""Reads signatures and annotations, which may have names that exist only for type checkers.

Python evaluates an annotation when it is first read. Such a name becomes a `ForwardRef` here, where
the defaults of `inspect` would raise NameError.
"""

import inspect
from annotationlib import Format, get_annotations
from collections.abc import Callable
from typing import Any


def signature_of(function: Callable[..., Any]) -> inspect.Signature:
    """Like `inspect.signature`."""
    return inspect.signature(function, annotation_format=Format.FORWARDREF)


def own_annotations(owner: type | Callable[..., Any]) -> dict[str, Any]:
    """The annotations of a function, or of a class without those of its bases."""
    return get_annotations(owner, format=Format.FORWARDREF)
