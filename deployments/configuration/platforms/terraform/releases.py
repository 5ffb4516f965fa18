"""The Helm releases that `helm_release` resources install."""

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from typing import Any

from splitbrain.configuration.diagnostics import InputError, Place
from splitbrain.configuration.formats.tree import Tree, load
from splitbrain.configuration.limits import reading
from splitbrain.configuration.platforms.expressions import FAILURES, certain, is_unknown, to_text
from splitbrain.configuration.platforms.helm import TERRAFORM, Release
from splitbrain.configuration.platforms.terraform.evaluation import Instance
from splitbrain.configuration.platforms.terraform.functions import collection
from splitbrain.configuration.platforms.terraform.root import declared, modules_of, roots, variants
from splitbrain.configuration.shell.text import (
    UNKNOWN,
    LimitError,
    names,
    origin,
    render,
    split_lines,
    to_source,
)
from splitbrain.configuration.sources import Source
from splitbrain.configuration.workspace import Workspace
from splitbrain.host import ospath

#: In Helm's order of precedence, lowest first.
_ASSIGNMENTS = ("set", "set_string", "set_list", "set_sensitive", "set_wo")


def releases(sources: Sequence[Source], workspace: Workspace) -> Iterator[Release]:
    """Yield the distinct releases. Those of a module that is not evaluated have unknown values."""
    found: list[Release] = []
    evaluated = set()
    for root in roots(sources):
        with suppress(InputError, LimitError, RecursionError, *FAILURES):
            with reading(root.place()):
                choices = [declared(root, variant, workspace) for variant in variants(root)]
                instances = [x for choice in choices for x in choice if x.kind == "helm_release"]
                found += [_release(x, workspace.vocabulary.publishers) for x in instances]
            evaluated |= modules_of(root, sources)
    yield from (release for n, release in enumerate(found) if release not in found[:n])
    for source in sources:
        if source.file in evaluated:
            continue
        for block in TERRAFORM.finditer(source.text):
            if name := re.search(r'\bchart\s*=\s*"([^"]+)', block[0]):
                chart = Tree(source.place_at(block.start() + name.start()), name[1])
                files = re.findall(r'file\(\s*"(?:\$\{path\.module\}/)?([\w./-]+)"', block[0])
                yield Release(chart, tuple(Tree(chart.place, file) for file in files), (chart,))


def _release(instance: Instance, publishers: str) -> Release:
    block = instance.block
    name, repository = (to_text(instance.argument(key)) for key in ("chart", "repository"))
    publisher = re.search(f"bitnami|{publishers}", repository)
    if publisher and "/" not in name:
        name = f"{publisher[0]}/{name}"
    chart = Tree(block.place, ospath.normpath(render(name)) if "//" not in name else render(name))
    version = _scalar(instance.argument("version"), block.place) or None
    layers: list[Tree] = []
    with suppress(InputError, *FAILURES):
        for text in collection(instance.argument("values") or []):
            layers += _values(text, block.place)
        layers += _assigned(instance)
        if not any(instance.blocks("postrender")):
            return Release(chart, tuple(layers), (), version)
    return Release(chart, tuple(layers), (chart,), version)


def _scalar(value: Any, place: Place) -> Tree:
    text = to_text(value)
    return Tree(place, None if value is None else render(text), missing=names(text))


def _values(text: str, place: Place) -> list[Tree]:
    """Parse a document. Raises ValueError if an unknown part may stand for keys."""
    # The braces of a placeholder would end a plain scalar in a flow sequence.
    quoted = re.sub(rf"(?m)(?<=: \[)(?:{UNKNOWN.pattern})(?=\] *$)", r'"\g<0>"', text)
    lines = split_lines(quoted, origin(text, place))
    for line in lines:
        if is_unknown(line.text) and not re.match(r"""\s*(?:#|- |[\w"'./{-]+ ?[:=])""", line.text):
            raise ValueError(line.text)
    trees = load(to_source(lines, "values.yaml", place))[:1]
    if any(tree and not isinstance(tree.data, dict) for tree in trees):
        raise ValueError(text)
    return trees


def _assigned(instance: Instance) -> Iterator[Tree]:
    """Yield a layer for each value that `set` gives, as a block or as an element of a list."""
    for kind in _ASSIGNMENTS:
        for place, entry in instance.blocks(kind):
            path = re.split(r"(?<!\\)\.", certain(entry["name"]))
            value = entry["value"]
            tree = _scalar(None if value == "null" else value, place)
            if any("[" in part for part in path) or isinstance(value, list) or tree.text[:1] == "{":
                raise ValueError(value)
            yield Tree(place).put(tree, *(key.replace("\\.", ".") for key in path))
