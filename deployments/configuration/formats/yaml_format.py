"""YAML settings files, flattened: every setting under its full dotted name, however it was nested."""

import re
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from functools import partial

import yaml

from splitbrain.configuration.diagnostics import InputError, Place
from splitbrain.configuration.formats.substitution import Substitution
from splitbrain.configuration.settings import Document, Setting
from splitbrain.traces.characters import printable

#: More settings than any real file has; aliases of aliases can unfold to billions.
MOST_SETTINGS = 10_000
#: Nesting limit of mappings and lists.
MAX_DEPTH = 100
#: libyaml reads tabs before comments, as the systems' own readers do, and is ten times faster.
LOADER: type = getattr(yaml, "CSafeLoader", yaml.SafeLoader)

#: Characters that look like a blank or like nothing, and are part of a word in YAML.
_BLANK = re.compile(r"[^\S \t\r\n]|[\u200b\u2060\ufeff]")
_COMMENTED = re.compile(r"\s*#+\s*([a-z_]+(?:\.[a-z_\-]+)+)\s*:(?:\s|$)")


def parse(file: str, text: str) -> list[yaml.Node]:
    """Return the YAML documents of a text as nodes. Raises InputError."""
    with located_errors(text, partial(Place, file)):
        # libyaml's composer recurses on the C stack, so the depth is checked on the events first.
        depth = 0
        for event in yaml.parse(text, LOADER):
            depth += isinstance(event, yaml.CollectionStartEvent)
            depth -= isinstance(event, yaml.CollectionEndEvent)
            if depth > MAX_DEPTH:
                raise too_deep(Place(file, 1))
        return list(yaml.compose_all(text, LOADER))


@contextmanager
def located_errors(text: str, locate: Callable[[int, int], Place]) -> Iterator[None]:
    """Convert PyYAML's errors to InputError, without quoting the text, which may hold secrets."""
    try:
        yield
    except yaml.MarkedYAMLError as error:
        if "maximum nesting" in str(error.problem):
            raise too_deep(locate(1, 1)) from None
        # A name without ": " is noticed only where the next line begins.
        unfinished = error.context_mark if "find expected ':'" in str(error.problem) else None
        mark = unfinished or error.problem_mark or error.context_mark
        line, column = (mark.line + 1, mark.column + 1) if mark else (1, 1)
        problem = printable(", ".join(part for part in (error.context, error.problem) if part))
        problem = re.sub(r"(alias|anchor|handle) '[^']*'", r"\1", problem)
        lines = text.split("\n")[:line]
        advice = _advice(lines[-1]) or _odd_blank(lines)
        raise InputError(locate(line, column), f"not valid YAML: {problem}{advice}") from None
    except yaml.reader.ReaderError as error:
        # libyaml counts bytes.
        before = text.encode(errors="replace")[: error.position].decode(errors="ignore")
        before = text[: error.position] if LOADER is yaml.SafeLoader else before
        place = locate(before.count("\n") + 1, len(before) - before.rfind("\n"))
        character = ord(text[len(before) :][:1] or " ")
        raise InputError(
            place, f"not valid YAML: the character U+{character:04X} is not allowed"
        ) from None
    except UnicodeError:
        raise InputError(locate(1, 1), "not valid YAML: the text is not valid Unicode") from None


def flatten(file: str, text: str, nodes: list[yaml.Node], environ: Mapping[str, str]) -> Document:
    """The settings of the only document among `nodes`."""
    if len(nodes) > 1:
        raise InputError(
            Place(file, _line(nodes[1])),
            "a second YAML document begins here; one file holds "
            "the settings of one node, so give each node its own file",
        )
    root = nodes[0] if nodes else None
    tab = text.find("\t")
    first_tab = Place(file, text.count("\n", 0, tab) + 1) if tab >= 0 else None
    commented = _commented(file, text)
    if root is None or _is_null(root):
        return Document(file, {}, tab=first_tab, commented=commented)
    if not isinstance(root, yaml.MappingNode):
        raise InputError(
            Place(file, _line(root)),
            f"the file should consist of settings (name: value), "
            f"not of a {'list' if isinstance(root, yaml.SequenceNode) else 'single value'}",
        )
    raw: dict[str, tuple[Place, yaml.Node]] = {}
    try:
        for name, place, node in _entries(file, "", root, ()):
            if name in raw:
                raise InputError(
                    place, f"{name} is given twice, here and at {raw[name][0]}; remove one"
                )
            raw[name] = place, node
            if len(raw) > MOST_SETTINGS:
                raise InputError(Place(file, 1), f"more than {MOST_SETTINGS} settings")
        names = {
            name: node.value
            for name, (_, node) in raw.items()
            if isinstance(node, yaml.ScalarNode) and not _is_null(node)
        }
        substitution = Substitution(environ, names)
        settings = {
            name: _setting(name, place, node, substitution) for name, (place, node) in raw.items()
        }
    except RecursionError:
        raise too_deep(Place(file, 1)) from None
    return Document(file, settings, tab=first_tab, commented=commented)


def _commented(file: str, text: str) -> dict[str, Place]:
    """The settings that are commented out, each where it stands first."""
    found: dict[str, Place] = {}
    for number, line in enumerate(text.split("\n"), 1):
        if match := _COMMENTED.match(line):
            found.setdefault(match[1], Place(file, number))
    return found


def _entries(
    file: str, prefix: str, node: yaml.Node, above: tuple[yaml.Node, ...]
) -> Iterator[tuple[str, Place, yaml.Node]]:
    """Full name, place and node of every scalar and of every list of scalars below `node`.

    An empty mapping counts as a setting without a value, so that whatever aliases unfold to is
    counted against `MOST_SETTINGS`.
    """
    entries: list[tuple[yaml.Node, yaml.Node]]
    if isinstance(node, yaml.SequenceNode):  # elements that are not plain values, by their number
        entries = [
            (yaml.ScalarNode("", str(number), one.start_mark, one.end_mark), one)
            for number, one in enumerate(node.value)
        ]
    else:
        entries = node.value
    for key, value in entries:
        place = Place(file, _line(key), key.start_mark.column + 1)
        if not isinstance(key, yaml.ScalarNode) or _is_null(key):
            raise InputError(place, "a setting name must be a plain string")
        if key.tag == "tag:yaml.org,2002:merge":
            raise InputError(place, "merge keys (<<) are not read; write the settings out")
        if odd := _BLANK.search(key.value):
            raise InputError(
                place,
                f"this name contains U+{ord(odd[0]):04X}, which is"
                " not white space in YAML: retype it",
            )
        name = prefix + printable(key.value)
        if any(value is one for one in (*above, node)):
            raise InputError(place, f"{name} contains itself through an alias")
        plain = isinstance(value, yaml.SequenceNode) and all(
            isinstance(one, yaml.ScalarNode) for one in value.value
        )
        if plain or isinstance(value, yaml.ScalarNode) or not value.value:
            yield name, place, value
        else:
            yield from _entries(file, f"{name}.", value, (*above, node))


def _setting(name: str, place: Place, node: yaml.Node, substitution: Substitution) -> Setting:
    if isinstance(node, yaml.MappingNode) or _is_null(node):
        return Setting(name, None, place)
    if isinstance(node, yaml.ScalarNode):
        text, missing = substitution.replace(name, place, node.value)
        return Setting(name, text, place, missing)
    texts: list[str] = []
    wanting: dict[str, None] = {}
    for one in node.value:
        here = Place(place.file, _line(one), one.start_mark.column + 1)
        if _is_null(one):
            raise InputError(here, f"an element of {name} has no value")
        text, missing = substitution.replace(name, here, one.value)
        texts.append(text)
        wanting |= dict.fromkeys(missing)
    return Setting(name, tuple(texts), place, tuple(wanting))


def _advice(line: str) -> str:
    """A suggested correction for a line of invalid YAML, if its mistake is a common one."""
    for wide, plain in {"，": ",", "：": ":", "“": '"', "”": '"', "【": "[", "】": "]"}.items():
        if wide in line.partition(" #")[0]:
            return f"; the line has {wide} where YAML needs {plain}"
    if "${" in line and "[" in line:
        return "; inside brackets ${NAME} must be quoted"
    if line.lstrip(" ").startswith("\t"):
        return "; lines are indented with spaces, not with tabs"
    if re.match(r"\s*[\w.]+\s*[:=]\S", line):
        return "; separate the name and its value with a colon and a space"
    value = line.partition(":")[2].strip()
    if re.fullmatch(r"@[\w.\-]+@", value):
        return "; unresolved placeholder: render the template first"
    if value[:1] in ("*", "&", "%", "@", "`", "!"):
        return f"; a value that begins with {value[0]} must be quoted"
    if re.match(r"(\"[^\"]*\"|'[^']*')\s*,", value):
        return "; a list needs brackets"
    return ""


def _odd_blank(lines: list[str]) -> str:
    """Locate a character before an error that only looks like a blank, as in text from web pages."""
    for number, line in enumerate(lines, 1):
        if odd := _BLANK.search(line.partition("#")[0]):
            return f"; line {number} has U+{ord(odd[0]):04X} where YAML needs a space: retype it"
    return ""


def too_deep(place: Place) -> InputError:
    """Return the error for a text that exceeds MAX_DEPTH."""
    return InputError(place, f"nested too deeply; the limit is {MAX_DEPTH} levels")


def _is_null(node: yaml.Node) -> bool:
    return bool(node.tag == "tag:yaml.org,2002:null")


def _line(node: yaml.Node) -> int:
    return int(node.start_mark.line) + 1
