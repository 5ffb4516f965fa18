"""Templates of which only settings without weight are still to be filled in.

A templated value becomes a variable without a value, so that its setting is refused where it decides
and passed over where it does not. If a template affects more than values, its effect is not guessed,
and nothing is read.
"""

import re
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from attrs import define, evolve, field

from splitbrain.configuration.formats.directives import GROUPS
from splitbrain.configuration.settings import Document, Setting

#: A tag ends before another one begins, so that each sign is looked at once.
TAG = re.compile(
    r"\{\{(?:(?!\{\{).)*?\}\}|\{%(?:(?!\{%).)*?%\}|\{#(?:(?!\{#).)*?#\}|<%(?:(?!<%).)*?%>"
)
#: Tags that print nothing: they choose or repeat the lines between them.
CHOICE = re.compile(
    r"(?:\{%[-+]?|<%-?|\{\{-?)\s*(?:(?P<opens>if|unless|for|range|with)\b"
    r"|(?P<closes>end\w*|\})|(?P<between>el(?:se|s?if)\b)|[\w@.]+\.each\b(?P<each>))"
)
SETTING = re.compile(r"(\s*(?:- )?[\w.\-]+\s*(?:=|:(?=\s|$)))(.*)")
#: A line of words, as in redis.conf. Of `sentinel monitor` both are the name.
DIRECTIVE = re.compile(rf"\s*(?:(?i:{'|'.join(GROUPS)})\s+)?(?P<name>[A-Za-z][\w\-]*)\s.*")
PLACEHOLDER = re.compile(r"\$\{(template\.\d+)\}")
ELEMENT = re.compile(r"(\s*-)\s.*")


class Filled(NamedTuple):
    """A template with a variable in place of each templated value, and the replaced tags.

    chosen: the lines of words that are there or not, by number, each with the tag that decides.
    """

    text: str
    tags: Mapping[str, str]
    chosen: Mapping[int, str]


def fill(text: str, directives: bool = False) -> Filled | None:
    """The template as a file of settings; None where it does more than fill in values.

    directives: whether the file has lines of words, and not `name: value` or `name=value`.
    """
    filler = _Filler(directives=directives)
    lines = []
    for number, line in enumerate(text.split("\n"), 1):
        filled = filler.line(number, line)
        if filled is None:
            return None
        lines.append(filled)
    return None if filler.blocks else Filled("\n".join(lines), filler.tags, filler.chosen)


@define
class _Filler:
    """Fills lines in order. None stands for a line of which more than the value is templated.

    blocks: the tags of the conditions and loops that are open, outermost first.
    """

    directives: bool
    tags: dict[str, str] = field(factory=dict)
    chosen: dict[int, str] = field(factory=dict)
    blocks: list[str] = field(factory=list)

    def line(self, number: int, line: str) -> str | None:
        found = TAG.findall(line)
        if line.lstrip().startswith("#") or not (found or self.blocks):
            return "#" if found else line
        rest = TAG.sub("", line)
        if not self._follow_blocks(found) or re.search(r"\{\{|\{%|<%", rest):
            return None
        if not rest.strip():
            # A tag that prints on a line of its own may print any setting.
            silent = all(CHOICE.match(tag) or tag.startswith("{#") for tag in found)
            return "" if silent else None
        if self.directives:
            return self._words(number, line, found)
        return self._setting(number, line, found)

    def _follow_blocks(self, found: Sequence[str]) -> bool:
        """Open and close blocks. Returns False if a tag closes one that is not open."""
        for tag in found:
            choice = CHOICE.match(tag)
            if not choice or choice["between"]:
                continue
            if not choice["closes"]:
                self.blocks.append(tag)
            elif self.blocks:
                self.blocks.pop()
            else:
                return False
        return True

    def _words(self, number: int, line: str, found: Sequence[str]) -> str | None:
        choices = [tag for tag in found if CHOICE.match(tag)]
        for tag in choices:
            line = line.replace(tag, "", 1)
        words = DIRECTIVE.fullmatch(line)
        if not words or words["name"].lower() in GROUPS:
            return None
        if deciding := choices or self.blocks:
            self.chosen[number] = deciding[-1]
        for tag in found:
            if tag not in choices:
                name = f"template.{len(self.tags)}"
                self.tags[name] = tag
                line = line.replace(tag, f"${{{name}}}", 1)
        return line

    def _setting(self, number: int, line: str, found: Sequence[str]) -> str | None:
        setting = SETTING.fullmatch(line)
        if setting and setting[1].endswith(":") and not setting[2].strip() and not found:
            return line  # the name of a group
        entry = setting or ELEMENT.fullmatch(line)
        if not entry:
            return None
        name = f"template.{number}"
        self.tags[name] = found[0] if found else self.blocks[-1]
        return f"{entry[1]} ${{{name}}}"


def told(document: Document, filled: Filled) -> Document:
    """The document with the template's tags restored in place of the variables."""

    def with_tag(setting: Setting) -> Setting:
        if document.format == "directives":
            return _directive(setting, filled)
        tags = [filled.tags[one] for one in setting.missing if one in filled.tags]
        # A templated value is one tag at least, and nothing else of the line was kept.
        return evolve(setting, value=tags[0], missing=tuple(tags)) if tags else setting

    settings = {name: with_tag(setting) for name, setting in document.settings.items()}
    return evolve(document, settings=settings, directives=tuple(map(with_tag, document.directives)))


def _directive(setting: Setting, filled: Filled) -> Setting:
    """A directive with its tags where they stood among its words."""
    tags = [filled.tags[name] for name in PLACEHOLDER.findall(setting.text)]
    if decides := filled.chosen.get(setting.place.line):
        tags.append(decides)
    if not tags:
        return setting

    def word(text: str) -> str:
        return PLACEHOLDER.sub(lambda name: filled.tags[name[1]], text)

    value = setting.value
    if value is not None:
        value = word(value) if isinstance(value, str) else tuple(map(word, value))
    return evolve(setting, value=value, missing=tuple(tags))
