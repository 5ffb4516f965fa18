"""The code blocks of the README. This module must work before anything is installed."""

import re

from tests.support.places import ROOT

README = (ROOT / "README.md").read_text(encoding="utf-8")


def blocks(language):
    """The fenced blocks in a language."""
    return re.findall(rf"(?ms)^```{language}\n(.*?)^```$", README)


def programs():
    """Each Python block, by the name of the file in which the reader saves it."""
    names = re.findall(r" as `(\w+\.py)`:", README)
    return dict(zip(names, blocks("python"), strict=True))


def commands():
    """Each shell command as typed, with its continuation lines and its comment."""
    return re.findall(r"(?:.*(?:\\|&&)\n)*.+", "".join(blocks("sh")))


def first_check():
    """The arguments of the first `splitbrain` command."""
    arguments = commands()[0].partition("splitbrain ")[2]
    return arguments.partition("#")[0].replace("\\\n", "").split()
