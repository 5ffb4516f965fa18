"""Resolves references between objects: the nearest definition in the namespace wins."""

import os
from collections import defaultdict
from collections.abc import Iterable, Iterator

from splitbrain.configuration.diagnostics import InputError, UnknownValueError
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.platforms.kubernetes.objects import AUTOSCALERS, Object
from splitbrain.configuration.vocabulary import Part
from splitbrain.host import ospath
from splitbrain.traces.characters import printable

#: The pseudo-kind under which workloads are indexed by each `key=value` of their pods.
_LABEL = "pod label"
#: Labels that the StatefulSet controller adds to each pod.
POD_NAME = "statefulset.kubernetes.io/pod-name"
POD_INDEX = "apps.kubernetes.io/pod-index"
#: Limit on the equally near objects that one reference is compared with.
MAX_TARGETS = 200


class Index:
    """Objects by name and position. With `flat`, they are one build and equally near.

    Attributes:
        used: The entries of ConfigMaps and Secrets that a container reads.
        parts: The kinds that belong to another resource.
        attached: The Services and autoscalers of each workload.
    """

    def __init__(
        self, objects: Iterable[Object], flat: bool = False, parts: Iterable[Part] = ()
    ) -> None:
        self.parts = {part.kind: part for part in parts}
        self._flat = flat
        self._objects: dict[tuple[str, str], dict[tuple[str, str], list[Object]]] = {}
        self._data: dict[int, dict[str, Tree] | None] = {}
        self.used: set[tuple[Object, str]] = set()
        self.attached: dict[Object, list[Object]] = defaultdict(list)
        objects = list(objects)
        for item in objects:
            labels = [(_LABEL, f"{key}={value}") for key, value in _labels(item).items()]
            positions = [(item.namespace, region) for region in self._regions(item)]
            for name in ((item.kind, item.name), *labels):
                for position in positions:
                    self._objects.setdefault(name, {}).setdefault(position, []).append(item)
        for item in objects:
            for target in self._targets(item):
                self.attached[target].append(item)

    def nearest(self, kind: str, name: str, origin: Object) -> list[Object]:
        """Return the equally near definitions of a name that `origin` refers to."""
        return next(self._candidates(kind, name, origin), [])

    def named(self, kind: str, name: str) -> list[Object]:
        """Return the definitions of a name in all namespaces and folders."""
        positions = self._objects.get((kind, name), {}).items()
        return [item for (_, region), items in positions if region == "**" for item in items]

    def data(self, kind: str, name: Tree, origin: Object) -> dict[str, Tree]:
        """Return the entries of a ConfigMap or Secret. Raises InputError if they are unknown."""
        found = self.nearest(kind, name.text, origin)
        title = f"the {kind} {printable(name.text)}"
        if not found:
            raise UnknownValueError(
                name.place, f"{title} is not in the files", "Add its manifest to the check."
            )
        if id(found) not in self._data:
            contents = {frozenset(_texts(item)) for item in found}
            self._data[id(found)] = found[0].data() if len(contents) == 1 else None
        if (data := self._data[id(found)]) is None:
            places = ", ".join(str(item.tree.place) for item in found[:3])
            raise UnknownValueError(
                name.place,
                f"{title} has conflicting definitions ({places})",
                "Check only the files that are applied together.",
            )
        return data

    def use(self, kind: str, name: Tree, origin: Object, keys: Iterable[str]) -> None:
        """Record that a container reads these entries."""
        found = self.nearest(kind, name.text, origin)[:MAX_TARGETS]
        self.used.update((item, key) for key in keys for item in found)

    def secret_entries(self) -> Iterator[tuple[str, str]]:
        """Yield the key and the decoded value of each entry of a Secret that a container reads."""
        for item in {item for item, _ in self.used if item.kind == "Secret"}:
            try:
                entries = item.data().items()
            except InputError:
                continue  # No container has got a value from it.
            yield from ((key, value.text) for key, value in entries if (item, key) in self.used)

    def _regions(self, item: Object) -> Iterator[str]:
        """Yield ever larger parts of the tree that contain an object."""
        if not self._flat:
            path = ospath.normpath(item.source.file)
            yield path
            yield f"{os.path.dirname(path)}/*"
            while path != (path := os.path.dirname(path)):
                yield path
        yield "**"

    def _candidates(
        self, kind: str, name: str, origin: Object, skip: int = 0
    ) -> Iterator[list[Object]]:
        positions = self._objects.get((kind, name))
        if positions is None:
            return
        first = 0 if self._flat else skip
        for region in list(self._regions(origin))[first:]:
            # An object without a namespace goes wherever its files are applied.
            fallback = "" if origin.namespace else "default"
            for namespace in (origin.namespace, fallback):
                if found := positions.get((namespace, f"{region}/*")) or positions.get(
                    (namespace, region)
                ):
                    yield found

    def _targets(self, item: Object) -> list[Object]:
        if item.kind in AUTOSCALERS:
            target = item.tree.get("spec", "scaleTargetRef").texts
            return self.nearest(target.get("kind", "Deployment"), target.get("name", ""), item)
        selector = item.tree.get("spec", "selector").texts if item.kind == "Service" else {}
        name = selector.pop(POD_NAME, "").rpartition("-")[0]
        selector.pop(POD_INDEX, None)
        labels = [(_LABEL, f"{key}={value}") for key, value in selector.items()]
        # A Service selects pods in its whole folder, unless that is too large to be one set.
        for skip in (1, 0):
            keys = [("StatefulSet", name)] if name else labels
            for key in keys:
                for found in self._candidates(*key, item, skip):
                    if len(found) > MAX_TARGETS:
                        break
                    if selected := [
                        pod for pod in found if selector.items() <= _labels(pod).items()
                    ]:
                        return selected
        return []


def _texts(item: Object) -> Iterator[tuple[str, str]]:
    """Yield the entries of a ConfigMap or Secret. A file's last line may lack its line break."""
    for key, value in item.data().items():
        yield key, value.text.rstrip("\n") if "\n" in value.text.strip() else value.text


def _labels(item: Object) -> dict[str, str]:
    return item.pod.get("metadata", "labels").texts
