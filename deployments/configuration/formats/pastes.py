"""Separates command output from the prompts, markup and prose that are pasted with it."""

import re
from collections.abc import Callable, Iterator, Mapping
from functools import lru_cache
from os.path import splitext

from attrs import evolve, frozen

from splitbrain.configuration.secrets import is_secret_name
from splitbrain.configuration.sources import Source

#: The extensions of the files in a folder that may be pastes.
_TEXTS = ("", ".txt", ".out", ".log", ".json", ".conf")
_CONTROL = re.compile(r"\x1b(?:\[[0-?]*[@-~]|\][^\a\x1b\n]*(?:\a|\x1b\\)|\(B)|[\r\ufeff\u200b]")
_MARKUP = re.compile(
    r"^(?: *>{1,2}(?!>) ?)+|^ *(?:`{3,}|~{3,}) ?[\w-]* *$|^`+|(?<!`)`+ *$|</?(?:pre|code)>"
    r"|^\*\*(?=\w*\d\w* \S+ |\w+:\w)|(?<=\w)\*\*$"
)
_LOGIN = r"\[?[\w.-]{1,64}@[\w.-]+[: ][^$#\"]{0,200}[$#]"
_PROMPT = re.compile(
    rf"{_LOGIN}|[$#%\u00bb\u03bb\u2500-\u27bf]|[A-Z]:\\|PS |[\w.-]+@[\w.-]+ "
    r"|(?![\"'{|+]|\d+[)#~] )(?:\S+ ){0,4}\S*(?:[$#\u00bb\u276f]|(?<![=>-])>|%(?= \D))(?: |$)"
)
_INTRODUCTION = re.compile(rf"$|(?:[A-Z\d]|\w+ ).*[:.]$|{_PROMPT.pattern}")
#: An HTTP reply does not end its line, so the next prompt follows it there.
_LATE_PROMPT = re.compile(r"(?<=[}\]])(?:%$|(?=[\[(]?[\w/~$#])[^\"'{}]{0,200}?[$#%>](?: .*|$))")
_COMMAND = re.compile(
    r"(?:sudo|kubectl|oc|docker|podman|ssh|curl|echo|export|for|GET) |\.{0,2}/[a-z]"
    r"|(?:[A-Z_]+=\S* )*[a-z][\w./-]*(?: [\w/.-]+){0,5} --?[a-zA-Z]|\w+(?:\.\w+)*\(.*\);?$"
)
#: Errors and entries of a log stay, so that a reader accounts for them.
_ERROR = re.compile(
    r"(?:Error|error:|ERR|\(error\)|Failed|Could not|Unable to|NO(?:AUTH|PERM)|LOADING|WRONGPASS"
    r"|DENIED|MISCONF|[A-Z]+DOWN|[\w.]+(?:Error|Exception)|(?:curl|nc|-?bash|sh): "
    r"|.{0,40}\d\d:\d\d:\d\d|.*[Cc]onnection refused).*(?<!:)$"
)
_HEADING = re.compile(r"[-=*_]{2,}|</?[a-z!]|[A-Z][a-z]+ ?\d*\W*$|.*(?::$|[\u2e80-\ud7ff\uff1a])")
#: A few emphasised words, a link, an image, or a list item of one word. An emphasised row is none.
_LABEL = re.compile(
    r"(?:[-+*] |\d+\. )?(?:(?:[*_]{1,3}|~~)[^\W_][\w .()`-]{0,39}[:?]?[*_~]+\.?|\*\*\w+"
    r"|!?\[[^\]]*\]\(\S*\))$|(?:[-*]|\d+\.) [A-Z][a-z]+$"
)
_WORD = re.compile(r"[(`*'\"]*[^\W\d_]+(?:['\u2019-][^\W\d_]+)*[-\d]{0,3}[)`*'\".,:;?!]*")
_STRING = re.compile(r"\"(?:[^\"\\]|\\.)*+\"?|'[^']*'")


@frozen
class Paste:
    """A text in which all but the output is blank. Lines keep their numbers."""

    source: Source
    #: The commands and other lines that were blanked, by number.
    removed: Mapping[int, str]
    #: The user named it.
    named: bool

    def find(self, start: re.Pattern[str]) -> re.Match[str] | None:
        """Find the start of a reply. In a file that the user did not name, it must come first."""
        return (start.search if self.named else start.match)(self.source.text.lstrip())

    def between(self, first: int, last: int) -> str:
        """Return what was removed between two lines."""
        return "\n".join(self.removed.get(number, "") for number in range(first, last))


def clean(source: Source, is_output: Callable[[str], object], named: bool = False) -> Paste:
    """is_output: recognises the lines of a system's output that look like prose or commands."""
    extension = splitext(source.basename)[1]
    if extension in (".js", ".yml", ".yaml") or not (named or extension in _TEXTS):
        return Paste(source, {}, False)
    lines = []
    removed = {}
    for number, (output, other) in enumerate(_classified(source.text), 1):
        if other and (output or not is_output(other.strip())):
            removed[number] = other.strip()
        lines.append(output if number in removed else output or other)
    return Paste(evolve(source, text="\n".join(lines)), removed, named)


def nesting(line: str) -> int:
    """Return how many more braces a line opens than it closes."""
    code = _STRING.sub("", line) if "{" in line or "}" in line else ""
    return code.count("{") - code.count("}")


@lru_cache(maxsize=1)
def _classified(text: str) -> list[tuple[str, str]]:
    """Divide each line into output and other text."""
    parts = [("", "")]
    depth = 0
    previous = ""
    for line in _unquoted(text):
        bare = line.strip()[:1000]
        if bare.startswith(("{", "[{", "}", "]")) or (depth > 0 and not _PROMPT.match(bare)):
            prompt = _LATE_PROMPT.search(line, max(0, len(line) - 1000))
            end = prompt.start() if prompt and depth + nesting(line[: prompt.start()]) < 1 else None
            parts.append((line[:end], line[end:] if end else ""))
            depth = max(0, depth + nesting(line[:end]))
        else:
            is_password = previous.isidentifier() and is_secret_name(previous)
            other = parts[-1][1].endswith("\\") or (bare and not is_password and _is_other(bare))
            parts.append(("", line) if other else (line, ""))
            depth = 0
        previous = bare
    return parts[1:]


def _unquoted(text: str) -> Iterator[str]:
    """Yield the lines without markup, and without the indentation of their paragraph."""
    margin = None
    for raw in _CONTROL.sub("", text).replace("\xa0", " ").split("\n"):
        line = _MARKUP.sub("", _MARKUP.sub("", raw)).rstrip()
        indent = len(line) - len(line.lstrip())
        margin = indent if margin is None else min(margin, indent)
        yield line[margin:]
        margin = None if _INTRODUCTION.match(line[indent : indent + 1000]) else margin


def _is_other(line: str) -> bool:
    if _PROMPT.match(line) or _LABEL.match(line):
        return True
    if re.match(r"\"[^\"]*(?!\" [a-z])\"|[|+]|\[ *\"|\d+[)#~] +[\"(\d]", line) or _ERROR.match(
        line
    ):
        return False
    words = line.split()
    is_row = len(words) < 2 or re.search(r"\t|[^.:]  |^[0-9a-f]{8}", line)
    is_prose = not is_row and 2 * sum(map(bool, map(_WORD.fullmatch, words))) > len(words)
    return bool(is_prose or _COMMAND.match(line) or _HEADING.match(line))
