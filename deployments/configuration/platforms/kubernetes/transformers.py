"""kustomize's built-in transformers: names, labels, replicas, images and name references."""

import re
from collections import defaultdict
from collections.abc import Callable, Sequence
from functools import partial

from attrs import evolve

from splitbrain.configuration.diagnostics import InputError, UnknownValueError
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.platforms.kubernetes import keys
from splitbrain.configuration.platforms.kubernetes.objects import TEMPLATES, Object

_SCALABLE = ("Deployment", "ReplicaSet", "ReplicationController", "StatefulSet")
#: The kind that a field refers to, by the last two keys of its path.
_REFERENCES = {
    **{(key, "name"): "ConfigMap" for key in ("configMap", "configMapKeyRef", "configMapRef")},
    **{(key, "name"): "Secret" for key in ("secret", "secretKeyRef", "secretRef")},
    ("secret", "secretName"): "Secret",
    ("spec", "serviceName"): "Service",
}


def rename(item: Object, kustomization: Tree) -> Object:
    """Apply `namespace`, `namePrefix` and `nameSuffix`."""
    if kustomization.get("namespace").text:
        item = item.put(kustomization.get("namespace"), "metadata", "namespace")
    name = kustomization.get("namePrefix").text + item.name + kustomization.get("nameSuffix").text
    return item.put(evolve(item.tree.get("metadata", "name"), data=name), "metadata", "name")


def label(item: Object, kustomization: Tree) -> Object:
    """Apply `labels`, `commonLabels` and `commonAnnotations`."""
    for entry in kustomization.get("labels").elements:
        keys.LABELS.require(entry)
        selectors = entry.get("includeSelectors").text == "true"
        templates = selectors or entry.get("includeTemplates").text == "true"
        item = add_metadata(item, "labels", entry.get("pairs"), templates, selectors)
    item = add_metadata(item, "labels", kustomization.get("commonLabels"), True, True)
    return add_metadata(item, "annotations", kustomization.get("commonAnnotations"), True)


def add_metadata(
    item: Object, section: str, pairs: Tree, templates: bool = False, selectors: bool = False
) -> Object:
    """Add labels or annotations to an object, and optionally to its pods and its selector."""
    paths: list[tuple[str, ...]] = [("metadata", section)]
    if templates and item.pod:
        paths.append((*TEMPLATES[item.kind], "metadata", section))
    if selectors and item.kind == "Service":
        paths.append(("spec", "selector"))
    if pairs:
        for path in paths:
            item = item.put(
                Tree(pairs.place, {**item.tree.get(*path).entries, **pairs.entries}), *path
            )
    return item


def scale(objects: list[Object], entry: Tree) -> list[Object]:
    """Apply an entry of `replicas`."""
    keys.REPLICAS.require(entry)
    chosen = {
        item
        for item in objects
        if item.kind in _SCALABLE and any(name == entry.get("name").text for _, name in item.names)
    }
    if not chosen or not entry.get("count"):
        raise InputError(entry.place, "this entry of replicas has no count or matches no workload")
    return [
        item.put(entry.get("count"), "spec", "replicas") if item in chosen else item
        for item in objects
    ]


def set_image(item: Object, entry: Tree) -> Object:
    """Apply an entry of `images`."""
    keys.IMAGE.require(entry)
    fields = entry.texts
    if re.search(r"[*+?|(\[\\^]", fields.get("name", "")):
        raise UnknownValueError(
            entry.place, "a regular expression as an image name is not supported"
        )

    def replace(parent: str, key: str, image: Tree) -> Tree:
        if key != "image" or parent not in ("containers", "initContainers"):
            return image
        if not re.fullmatch(
            re.escape(fields.get("name", "")) + r"(:[\w.{}-]*)?(@sha256:\w*)?", image.text
        ):
            return image
        name = re.sub(r"[:@][^/]*$", "", image.text)
        version = "".join(
            sign + fields[part]
            for sign, part in ((":", "newTag"), ("@", "digest"))
            if fields.get(part)
        )
        return Tree(
            entry.place, (fields.get("newName") or name) + (version or image.text[len(name) :])
        )

    return item.put(_rewrite(item.tree, replace))


def update_references(objects: Sequence[Object]) -> list[Object]:
    """Make references follow the objects that were renamed."""
    current = {item.identity for item in objects}
    renamed: dict[tuple[str, str, str], set[str]] = defaultdict(set)
    for item in objects:
        for _, name in item.former:
            renamed[*item.identity[:2], name].add(item.name)

    def replace(item: Object, parent: str, key: str, value: Tree) -> Tree:
        kind = _REFERENCES.get((parent, key), "") if item.pod else ""
        if (parent, key) == ("scaleTargetRef", "name"):
            kind = item.tree.get("spec", parent, "kind").text
        identity = kind, item.identity[1], value.text
        names = renamed.get(identity, ())
        return (
            evolve(value, data=min(names)) if len(names) == 1 and identity not in current else value
        )

    if renamed.keys() <= current:
        return list(objects)
    return [item.put(_rewrite(item.tree, partial(replace, item))) for item in objects]


def _rewrite(
    tree: Tree, replace: Callable[[str, str, Tree], Tree], parent: str = "", key: str = ""
) -> Tree:
    """Replace every scalar, given the last two keys of its path."""
    if tree.entries:
        return Tree(
            tree.place,
            {name: _rewrite(value, replace, key, name) for name, value in tree.entries.items()},
        )
    if tree.elements:
        return Tree(
            tree.place, tuple(_rewrite(element, replace, parent, key) for element in tree.elements)
        )
    return replace(parent, key, tree)
