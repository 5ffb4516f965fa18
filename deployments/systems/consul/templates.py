"""Templates of an agent's settings, as a server would get them, when nothing renders them.

A value that a tag prints is unknown, and so is every setting under a condition, except for the
branch that makes the agent a server.
"""

import re
from collections.abc import Iterator

from attrs import evolve

from splitbrain.configuration.diagnostics import UnknownValueError
from splitbrain.configuration.sources import Source

_STATEMENT = re.compile(r"(\{%.*?%\}|\{#(?s:.*?)#\}|<%(?!=).*?%>|%\{[^{}\n]*\})")
_VALUE = re.compile(r"\{\{(?:(?!\{\{).)*?\}\}|<%=.*?%>")
_OPENS = re.compile(r"\W+(?:if|unless|for)\b|.*\bdo\b.*%>")
_BETWEEN = re.compile(r"\W+el(?:se|s?if)\b")
_CLOSES = re.compile(r"\W+end(?:if|for)?\b")
_SILENT = re.compile(r"\{#|<%#|\W+(?:set\b.*=|raw\b|endraw\b)")
_ROLE = re.compile(r'\bserver"?\s*[:=]\s*true\b')
#: A tag that prints whether the agent is a server. A port has the same key.
_ROLE_VALUE = re.compile(
    r"""(?im)^([ \t]*"?server"?[ \t]*[:=][ \t]*)\{\{(?![^{}]*port)[^{}\n]*\}\}"""
)
_ROLE_TEST = re.compile(r"(?i)\W+if [^=<>!]*(?:server|master)(?:(?! and | or |not).)*")
#: A test that counts or compares servers, or asks for the first, is true for only some of them.
_NO_ROLE_TEST = re.compile(
    r"(?i) not |!=|[<>]=? *\w|== *(?:\d|false)|\[0\]|\b(?:length|count|first)\b"
)
#: A list of addresses to join, on one line or several, that tags help to write.
_JOINS = re.compile(
    r"""(_join(?:_wan)?"?\s*[:=]\s*)\[((?:\{\{[^{}]*\}\}|\{%[^%]*%\}|<%[^%]*%>|[^\]{<])*)\]"""
)
#: A line that Ansible's `comment` filter prints.
_COMMENT = re.compile(r"(?m)^[ \t]*\{\{[^{}\n]*\| *(?:[\w.]+\.)?comment\b[^{}|\n]*\}\}")
#: Marks the lines that may be absent.
_CONDITIONAL = "\0"


def for_server(source: Source) -> Source:
    """Resolve the tags of a template. Raises UnknownValueError if one may do anything."""
    if not (_STATEMENT.search(source.text) or source.basename.endswith((".j2", ".erb"))):
        return source
    text = _JOINS.sub(_joins, _ROLE_VALUE.sub(r"\1true", _COMMENT.sub("", source.text)))
    text, closing = _branch(iter(_STATEMENT.split(text)), source)
    if closing:
        raise UnknownValueError(source.place(), "the template closes a block that is not open")
    lines = []
    missing = dict(source.missing)
    for number, line in enumerate(text.split("\n"), 1):
        names = {
            tag: " ".join(("the value of", *re.findall(r"\w+", tag)))
            for tag in _VALUE.findall(line)
        }
        for tag, name in names.items():
            line = line.replace(tag, f"${{{name}}}")
        conditions = ("a condition of the template",) if _CONDITIONAL in line else ()
        if names or conditions:
            missing[number] = (*missing.get(number, ()), *names.values(), *conditions)
        lines.append(line.replace(_CONDITIONAL, ""))
    return evolve(source, text="\n".join(lines), missing=missing)


def _joins(match: re.Match[str]) -> str:
    """Make a list unknown if its own blocks are complete, whatever quotes and commas they print."""
    tags = _STATEMENT.findall(match[2])
    opened, closed = (len([*filter(kind.match, tags)]) for kind in (_OPENS, _CLOSES))
    if not tags or opened != closed:
        return match[0]
    return f'{match[1]}["{{{{ template }}}}"{_blank(match[2])}]'


def _blank(text: str) -> str:
    return "\n" * text.count("\n")


def _branch(parts: Iterator[str], source: Source) -> tuple[str, str]:
    """Return the text up to the tag that ends a branch, and that tag. Parts alternate."""
    text = next(parts)
    for tag in parts:
        if _BETWEEN.match(tag) or _CLOSES.match(tag):
            return text, tag
        if _SILENT.match(tag):
            text += _blank(tag)
        elif _OPENS.match(tag):
            branches = []
            closing = "else"
            while closing and not _CLOSES.match(closing):
                branch, closing = _branch(parts, source)
                branches.append(branch)
            text += _choice(tag, branches, inline=bool(re.search(r"[:=\[][^\n{]*\Z", text)))
        else:
            place = source.place_at(source.text.index(tag))
            raise UnknownValueError(place, "unresolved placeholder; render the template first")
        text += next(parts, "")
    return text, ""


def _choice(tag: str, branches: list[str], inline: bool) -> str:
    """inline: the block begins inside a value."""
    servers = [branch for branch in branches if _ROLE.search(branch)]
    if not servers and _ROLE_TEST.fullmatch(tag) and not _NO_ROLE_TEST.search(tag[2:]):
        servers = branches[:1]
    if len(servers) == 1:
        return "".join(branch if branch is servers[0] else _blank(branch) for branch in branches)
    whole = "".join(branches)
    if inline and "\n" not in whole and not re.search(r'\w"?\s*[:=]\s', whole):
        return whole if whole.strip() == "," else "{{ template }}"
    return re.sub(r"(?m)^(?=.*\S)", _CONDITIONAL, whole)
