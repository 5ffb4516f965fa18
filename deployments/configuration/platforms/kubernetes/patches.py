"""Strategic merge patches and JSON patches, applied to trees so that values keep their locations."""

import re
from collections.abc import Sequence
from contextlib import suppress
from itertools import islice

from attrs import evolve

from splitbrain.configuration.diagnostics import InputError, UnknownValueError
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.platforms.kubernetes import keys
from splitbrain.configuration.platforms.kubernetes.objects import IRRELEVANT, Object

#: Limits on the values that a JSON patch copies at once, and on the length of its paths.
MAX_COPY = 200
MAX_PATH = 30

_MERGE_KEYS = {
    **dict.fromkeys(("containers", "env", "imagePullSecrets", "initContainers", "volumes"), "name"),
    "hostAliases": "ip",
    "ports": "containerPort",
    "volumeMounts": "mountPath",
}
#: API versions for which kustomize has a schema. In all others, a patch replaces lists.
_BUILT_IN = ("v1", "apps/v1", "batch/v1", "batch/v1beta1")


def apply_patch(objects: list[Object], patch: Tree, target: Tree) -> list[Object]:
    """Apply one patch to the objects that `target`, or else the patch itself, names."""
    keys.TARGET.require(target)
    chosen = {
        item for item in objects if (_selects(target, item) if target else _names(patch, item))
    }
    if not target and len(chosen) != 1 and not IRRELEVANT.fullmatch(patch.get("kind").text):
        raise InputError(patch.place, "this patch does not match exactly one object")
    if patch.get("$patch").text == "delete":
        return [item for item in objects if item not in chosen]
    return [_patched(item, patch) if item in chosen else item for item in objects]


def _patched(item: Object, patch: Tree) -> Object:
    tree = item.tree
    if isinstance(patch.data, tuple):
        # kustomize keeps annotations of its own on every object, so the mapping always exists.
        if not tree.get("metadata", "annotations"):
            tree = tree.put(Tree(tree.place, {}), "metadata", "annotations")
        for operation in patch.data:
            tree = _operate(tree, operation)
        return item.put(tree)
    if not patch.entries or patch.get("$patch"):
        raise UnknownValueError(patch.place, "this form of patch is not supported")
    tree = _merge(tree, patch, "", tree.get("apiVersion").text in _BUILT_IN)
    for path in (("apiVersion",), ("kind",), ("metadata", "name"), ("metadata", "namespace")):
        tree = tree.put(item.tree.get(*path), *path)
    return item.put(tree)


def _names(patch: Tree, item: Object) -> bool:
    _, namespace, name = Object(patch, item.source).identity
    return (namespace, name) in item.names and all(
        patch.get(key).text == item.tree.get(key).text for key in ("apiVersion", "kind")
    )


def _selects(target: Tree, item: Object) -> bool:
    group, _, version = item.tree.get("apiVersion").text.rpartition("/")
    namespaces, names = zip(item.names[0], item.names[-1], strict=True)
    values = {
        "group": (group,),
        "version": (version,),
        "kind": (item.kind,),
        "name": names,
        "namespace": namespaces,
    }
    return all(_matches(target.get(key), texts) for key, texts in values.items()) and all(
        _satisfies(target.get(f"{key}Selector"), item.tree.get("metadata", f"{key}s").texts)
        for key in ("label", "annotation")
    )


def _matches(pattern: Tree, texts: Sequence[str]) -> bool:
    """Match a regular expression, if it is simple enough not to backtrack without bound."""
    rest, repeats = re.subn(r"[.\]][*+]", "", pattern.text)
    if re.fullmatch(r"[\w.|()^$\[\]-]*", rest) and repeats + rest.count("(") <= 3:
        with suppress(re.error):
            return not pattern.text or any(re.fullmatch(pattern.text, text[:253]) for text in texts)
    raise UnknownValueError(pattern.place, "this regular expression is not supported")


def _satisfies(selector: Tree, labels: dict[str, str]) -> bool:
    results = []
    if selector.text:
        for term in selector.text.split(","):
            match = re.fullmatch(r"([\w./-]+)(?: *(!=|==?) *([\w.-]*))?", term.strip())
            if match is None:
                raise UnknownValueError(selector.place, "this selector is not supported")
            key, operator, value = match.groups()
            results.append(
                (labels.get(key) == value) != (operator == "!=") if operator else key in labels
            )
    return all(results)


def _merge(base: Tree, patch: Tree, key: str, built_in: bool) -> Tree:
    if isinstance(patch.data, tuple) and built_in and key in _MERGE_KEYS:
        return _merge_list(base, patch, _MERGE_KEYS[key])
    if not isinstance(patch.data, dict):
        if any(element.get("$patch") for element in patch.elements):
            raise UnknownValueError(patch.place, "$patch is not supported in this list")
        return patch
    entries = {} if patch.get("$patch").text == "replace" else dict(base.entries)
    for name, value in patch.data.items():
        if name.startswith("$"):
            if name != "$patch" or value.text not in ("merge", "replace"):
                raise UnknownValueError(value.place, "this patch directive is not supported")
        elif not value or value.get("$patch").text == "delete":
            entries.pop(name, None)
        else:
            entries[name] = _merge(entries.get(name, Tree(value.place)), value, name, built_in)
    return Tree(base.place, entries)


def _merge_list(base: Tree, patch: Tree, key: str) -> Tree:
    """Merge elements by key. As in kustomize, those of the patch come first."""
    elements = tuple(
        element for element in patch.elements if element.texts != {"$patch": "replace"}
    )
    if len(elements) < len(patch.elements):
        return evolve(patch, data=elements)
    if key == "containerPort" and not all(element.get(key) for element in elements):
        key = "port"
    old, new = (
        {element.get(key).text: element for element in side} for side in (base.elements, elements)
    )
    repeated = len(old) + len(new) < len(base.elements) + len(elements) and key in (
        "name",
        "mountPath",
    )
    if (
        "" in new
        or repeated
        or any(element.get("$patch").text == "replace" for element in elements)
    ):
        raise UnknownValueError(patch.place, f"this list cannot be merged by {key}")
    merged = [
        _merge(old.get(name, Tree(element.place)), element, "", True)
        for name, element in new.items()
        if element.get("$patch").text != "delete"
    ]
    return Tree(
        base.place, (*merged, *(element for name, element in old.items() if name not in new))
    )


def _operate(tree: Tree, operation: Tree) -> Tree:
    """Apply an operation of RFC 6902."""
    name = operation.get("op").text
    value = operation.get("value")
    try:
        path = _pointer(operation.get("path"))
        if name in ("copy", "move"):
            origin = _pointer(operation.get("from"))
            value = _at(tree, origin)
            if not _is_small(value):
                raise UnknownValueError(
                    operation.place, f"the patch copies more than {MAX_COPY} values"
                )
            tree = _edit(tree, origin, "remove", value) if name == "move" else tree
            return _edit(tree, path, "add", value)
        if name in ("add", "remove", "replace"):
            return _edit(tree, path, name, value)
        if name == "test" and _at(tree, path).unlocated() == value.unlocated():
            return tree
    except LookupError, ValueError:
        pass
    raise InputError(operation.place, "this JSON patch operation fails on its target")


def _is_small(tree: Tree) -> bool:
    nodes = [tree]
    for node in islice(nodes, MAX_COPY):
        nodes += node.elements or node.entries.values()
    return len(nodes) <= MAX_COPY


def _pointer(pointer: Tree) -> list[str]:
    steps = pointer.text.split("/")
    if steps[0] or len(steps) > MAX_PATH:
        raise ValueError
    return [step.replace("~1", "/").replace("~0", "~") for step in steps[1:]]


def _at(tree: Tree, path: Sequence[str]) -> Tree:
    for step in path:
        tree = tree.elements[int(step)] if tree.elements else tree.entries[step]
    return tree


def _edit(tree: Tree, path: Sequence[str], operation: str, value: Tree) -> Tree:
    step, *rest = path
    if rest:
        value = _edit(_at(tree, [step]), rest, operation, value)
        operation = "replace"
    if isinstance(tree.data, dict):
        if operation != "remove":
            return tree.put(value, step)
        entries = dict(tree.data)
        del entries[step]
        return evolve(tree, data=entries)
    start = len(tree.elements) if step == "-" else int(step)
    end = start + (operation != "add")
    if not isinstance(tree.data, tuple) or start < 0 or end > len(tree.data):
        raise IndexError
    inserted = () if operation == "remove" else (value,)
    return evolve(tree, data=(*tree.data[:start], *inserted, *tree.data[end:]))
