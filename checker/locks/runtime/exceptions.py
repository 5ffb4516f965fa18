"""Classifies and summarises the exceptions of the checked code."""

import re

#: The exceptions that show a mistake in the code, even after a fault.
DEFECTS = (AssertionError, AttributeError, ImportError, NameError, TypeError)


def first_line(text: str) -> str:
    """The start of a message, without the addresses that differ between runs."""
    return re.sub(r" at 0x[0-9a-fA-F]+", "", text.strip().partition("\n")[0])[:160]


def summary(error: BaseException) -> str:
    """An exception in one line."""
    return f"{type(error).__name__}: {first_line(str(error))}".removesuffix(": ")
