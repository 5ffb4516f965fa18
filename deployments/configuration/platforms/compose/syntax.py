"""Rewrites a service in the long syntax, in which Compose's merge rules are uniform."""

import posixpath
import re
from collections.abc import Callable

from attrs import evolve

from splitbrain.configuration.diagnostics import InputError
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.platforms.compose import keys
from splitbrain.configuration.platforms.interpolation import Lookup, interpolate, unresolved
from splitbrain.configuration.sources import MOST_BYTES
from splitbrain.host import ospath
from splitbrain.host.ospath import Path

RESET = "!reset"
OVERRIDE = "!override"
_REPLACED_LISTS = ("command", "entrypoint", "test")


def merge(base: Tree, top: Tree, key: str = "") -> Tree:
    """Lay `top` over `base`, and apply its tags."""
    if top.tag == OVERRIDE:
        base = Tree(top.place)
    if isinstance(top.data, dict):
        entries = dict(base.entries)
        for name, value in top.data.items():
            if value.tag == RESET:
                entries.pop(name, None)
            elif name == "environment" and not key and base.get(name) and value and not value.tag:
                entries[name] = _merge_environment(base.get(name), value)
            else:
                entries[name] = merge(base.get(name), value, name)
        return Tree(base.place if base else top.place, entries)
    if isinstance(top.data, tuple):
        kept = () if key in _REPLACED_LISTS else base.elements
        return Tree(top.place, (*kept, *(item for item in top.data if item.tag != RESET)))
    return top if top or key in _REPLACED_LISTS else base


def _merge_environment(base: Tree, top: Tree) -> Tree:
    """Return a list of mappings. As in Compose, `!reset` removes no variable from a list."""
    layers = top.elements or (top,)
    reset = {
        name for layer in layers for name, value in layer.entries.items() if value.tag == RESET
    }
    kept = {name: value for name, value in base.entries.items() if name not in reset}
    return Tree(base.place, (*base.elements, Tree(base.place, kept), *layers))


def environment_of(service: Tree) -> dict[str, Tree]:
    """Return the variables under `environment`, which is a mapping or a list of mappings."""
    tree = service.get("environment")
    return {
        name: value
        for layer in tree.elements or (tree,)
        for name, value in layer.entries.items()
        if value.tag != RESET
    }


def interpolate_all(tree: Tree, lookup: Lookup) -> Tree:
    """Replace the variables in every value. Raises InputError."""
    size = 0

    def visit(node: Tree) -> Tree:
        nonlocal size
        if node.entries:
            return evolve(node, data={key: visit(value) for key, value in node.entries.items()})
        if node.elements:
            return evolve(node, data=tuple(map(visit, node.elements)))
        node = interpolate(_canonical(node), lookup)
        size += len(node.text)
        if size > MOST_BYTES:
            raise InputError(node.place, f"variables expand to more than {MOST_BYTES:,} characters")
        return node

    return visit(tree)


def _canonical(scalar: Tree) -> Tree:
    """Spell an unquoted boolean or number as Compose passes it on: 3.10 becomes 3.1."""
    text = scalar.text.replace("_", "")
    if not scalar.plain or len(text) > 18 or scalar.text.startswith("_"):
        return scalar
    if scalar.text in ("True", "TRUE", "False", "FALSE"):
        return evolve(scalar, data=text.lower())
    if re.fullmatch(r"[+-]?0o?[0-7]+", text):
        return evolve(scalar, data=str(int(text, 8)))
    if re.fullmatch(r"[+-]?(0x[0-9a-fA-F]+|[0-9]+)", text):
        return evolve(scalar, data=str(int(text, 16 if "x" in text else 10)))
    if re.fullmatch(r"[+-]?[0-9]*\.?[0-9]+([eE][+-]?[0-9]{1,2})?", text):
        return evolve(scalar, data=str(float(text)).removesuffix(".0"))
    return scalar


def listed(tree: Tree) -> tuple[Tree, ...]:
    """Return the elements of a value that is either a list or a single scalar."""
    return (tree,) if tree.text else tree.elements


def anchor(tree: Tree, key: str, folder: Path) -> Tree:
    """Resolve the path below `key` against `folder`."""
    path = tree.get(key)
    if not path or path.text.startswith("~") or re.match(r"\w+://|git@|[A-Za-z]:[/\\]", path.text):
        return tree
    return tree.put(evolve(path, data=ospath.normpath(folder / path.text)), key)


def normalise(service: Tree, folder: Path, lookup: Lookup) -> Tree:
    """Return the applied keys of a service, interpolated and in the long syntax."""
    applied = {key: value for key, value in service.entries.items() if key in keys.SERVICE.applied}
    service = interpolate_all(evolve(service, data=applied), lookup)
    _reject_nested_reset(service)
    rules: dict[str, Callable[[Tree], Tree]] = {
        "build": lambda tree: _build(tree, folder, lookup),
        "configs": lambda tree: _by_target(tree, lambda item: _grant(item, "/")),
        "depends_on": _names,
        "env_file": lambda tree: evolve(
            tree, data=tuple(anchor(_long(item, "path"), "path", folder) for item in listed(tree))
        ),
        "environment": lambda tree: _environment(tree, lookup),
        "extends": lambda tree: _long(tree, "service"),
        "extra_hosts": _hosts,
        "networks": _names,
        "secrets": lambda tree: _by_target(tree, lambda item: _grant(item, "/run/secrets")),
        "tmpfs": lambda tree: evolve(tree, data=listed(tree)),
        "volumes": lambda tree: _by_target(tree, lambda item: _volume(item, folder)),
    }
    entries = service.entries.items()
    return evolve(
        service,
        data={
            key: rules[key](value) if value and key in rules else value for key, value in entries
        },
    )


def _reject_nested_reset(tree: Tree, overridden: bool = False) -> None:
    if overridden and tree.tag == RESET:
        raise InputError(tree.place, "Compose ignores !reset inside !override", "Remove the entry.")
    for child in tree.elements or tree.entries.values():
        _reject_nested_reset(child, overridden or tree.tag == OVERRIDE)


def _long(tree: Tree, key: str) -> Tree:
    return Tree(tree.place, {key: tree}, tag=tree.tag) if isinstance(tree.data, str) else tree


def _names(tree: Tree) -> Tree:
    return evolve(
        tree, data={**tree.entries, **{item.text: Tree(item.place) for item in tree.elements}}
    )


def _hosts(tree: Tree) -> Tree:
    entries = dict(tree.entries)
    for item in tree.elements:
        name, _, address = item.text.partition("=" if "=" in item.text else ":")
        entries[name] = evolve(item, data=address)
    return evolve(tree, data=entries)


def _variables(tree: Tree, lookup: Lookup) -> Tree:
    entries = dict(tree.entries)
    for item in tree.elements:
        name, equals, text = item.text.partition("=")
        if not name or (item.missing and "${" in name):
            raise InputError(item.place, "expected NAME=value with a known name")
        if item.tag != RESET:
            entries[name] = evolve(item, data=text if equals else None)
    for name, value in entries.items():
        if value.tag != RESET and isinstance(value.data, dict | tuple):
            raise InputError(value.place, "the value of a variable must be a scalar")
        if value.tag != RESET and not value:
            entries[name] = evolve(lookup(name) or unresolved(name, value.place), place=value.place)
    return evolve(tree, data=entries)


def _environment(tree: Tree, lookup: Lookup) -> Tree:
    variables = _variables(tree, lookup)
    return evolve(tree, data=(variables,)) if tree.elements else variables


def _build(tree: Tree, folder: Path, lookup: Lookup) -> Tree:
    tree = anchor(_long(tree, "context"), "context", folder)
    return tree.put(_variables(tree.get("args"), lookup), "args")


def _by_target(tree: Tree, expand: Callable[[Tree], Tree]) -> Tree:
    """Key mounts by target, so that a later file replaces a mount as a whole."""
    items = [evolve(expand(item), tag=OVERRIDE) for item in tree.elements if item.tag != RESET]
    return evolve(tree, data={posixpath.normpath(item.get("target").text): item for item in items})


def _grant(item: Tree, directory: str) -> Tree:
    item = _long(item, "source")
    target = item.get("target") or item.get("source")
    return item.put(evolve(target, data=posixpath.join(directory, target.text)), "target")


def _volume(item: Tree, folder: Path) -> Tree:
    if item.text:
        parts = re.split(r"(?<!^[A-Za-z]):", item.text)
        source, target, *options = parts if len(parts) > 1 else ("", *parts)
        fields = {
            "type": "volume" if re.fullmatch(r"(\w[\w.-]*)?", source) else "bind",
            "source": source,
            "target": target,
            "read_only": str("ro" in ",".join(options).split(",")).lower(),
        }
        item = Tree(
            item.place,
            {
                key: Tree(item.place, text, missing=item.missing_in(text))
                for key, text in fields.items()
            },
        )
    return anchor(item, "source", folder) if item.get("type").text == "bind" else item
