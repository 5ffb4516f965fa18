"""Builds a kustomization without running kustomize. Generated names get no hash suffix."""

import re
from collections.abc import Iterator

from attrs import define, evolve, field

from splitbrain.configuration.diagnostics import (
    UNKNOWN,
    Diagnostic,
    InputError,
    Place,
    UnknownValueError,
)
from splitbrain.configuration.formats.tree import Tree, load
from splitbrain.configuration.platforms.declarations import collecting, path_of
from splitbrain.configuration.platforms.dotenv import read_raw
from splitbrain.configuration.platforms.kubernetes import keys, kustomization, transformers
from splitbrain.configuration.platforms.kubernetes.objects import (
    MAX_OBJECTS,
    Object,
    encode,
    read_objects,
    undecodable,
)
from splitbrain.configuration.platforms.kubernetes.patches import apply_patch
from splitbrain.configuration.sources import Source
from splitbrain.configuration.workspace import Workspace
from splitbrain.errors import ConfigurationError
from splitbrain.host.ospath import Path

RENDER = "Use audit --render to run kustomize."
#: Limits on the kustomizations in one build, and on their nesting.
MAX_KUSTOMIZATIONS = 1_000
MAX_NESTING = 20
_DEFINITION = re.compile(r"CustomResourceDefinition|\w+WebhookConfiguration|Certificate")
_SECRETS = re.compile(r"(?:[\w.-]+/)*(?:[\w-]+[._-])?secrets?\.ya?ml")


@define
class Builder:
    """Builds one overlay. An error makes the objects of its kustomization unknown."""

    workspace: Workspace
    problems: list[tuple[Source, Diagnostic]] = field(factory=list)
    #: Constructs that act on the whole build, wherever they are declared.
    global_errors: list[Diagnostic] = field(factory=list)
    _count: int = 0

    def build(
        self, source: Source, inherited: tuple[Object, ...] = (), chain: tuple[Path, ...] = ()
    ) -> list[Object]:
        """Return the objects of a kustomization. A component inherits those of its parent."""
        tree, errors = kustomization.parse(source)
        if self._spares_workloads(tree.get("configurations"), path_of(source).parent):
            tree = tree.put(Tree(tree.place), "configurations")
        given = {key: value for key, value in tree.entries.items() if value.data}
        errors += keys.KUSTOMIZATION.check(evolve(tree, data=given or tree.data))
        if given.keys() & {"configurations", "crds", "openapi", "vars"}:
            self.global_errors += errors
        objects = list(inherited)
        chain = (*chain, path_of(source).parent)
        for entry in (*tree.get("resources").elements, *tree.get("bases").elements):
            with collecting(errors):
                if len(objects) > MAX_OBJECTS:
                    raise InputError(
                        tree.place, f"the build exceeds the limit of {MAX_OBJECTS:,} objects"
                    )
                objects += self._resource(entry, (), chain, errors)
        for key, kind in (("configMapGenerator", "ConfigMap"), ("secretGenerator", "Secret")):
            for entry in tree.get(key).elements:
                with collecting(errors):
                    generated = self._generate(kind, entry, tree.get("generatorOptions"), source)
                    objects = _absorb(objects, generated, entry.get("behavior").text)
        for entry in tree.get("components").elements:
            with collecting(errors):
                objects = self._resource(entry, tuple(objects), chain, errors)
        with collecting(errors):
            objects = self._transform(objects, tree, chain[-1])
        inflated = kustomization.chart_fields(tree, self.workspace)  # They are read as releases.
        unread = [error for error in errors if error.location not in inflated]
        self.problems += ((source, _advise(error)) for error in unread[:1])
        errors = errors[:1] + (self.global_errors[:1] if len(chain) == 1 else [])
        return [item.with_unknown(*map(_advise, errors)) for item in objects]

    def _resource(
        self,
        entry: Tree,
        inherited: tuple[Object, ...],
        chain: tuple[Path, ...],
        errors: list[Diagnostic],
    ) -> list[Object]:
        # Such a file is rarely committed. Each reference to one of its Secrets stays unresolved.
        secrets = not inherited and _SECRETS.fullmatch(entry.text)
        if secrets and not self.workspace.find(chain[-1] / entry.text, entry.place):
            return []
        path = kustomization.locate(entry, chain[-1], self.workspace)
        if path.is_file():
            source = self.workspace.read(path)
            objects, broken = read_objects(source)
            self.problems += ((source, error) for error in broken[:1])
            errors += broken
            return [*inherited, *objects]
        self._count += 1
        if path in chain:
            raise InputError(entry.place, "the kustomizations form a cycle", "Remove this entry.")
        if self._count > MAX_KUSTOMIZATIONS or len(chain) > MAX_NESTING:
            raise InputError(
                entry.place,
                f"the build exceeds {MAX_KUSTOMIZATIONS:,} kustomizations or {MAX_NESTING} levels",
            )
        return self.build(
            kustomization.read_in(path, entry.place, self.workspace), inherited, chain
        )

    def _read(self, reference: Tree, folder: Path) -> Source:
        return self.workspace.read(kustomization.locate(reference, folder, self.workspace))

    def _spares_workloads(self, configurations: Tree, folder: Path) -> bool:
        """Whether transformer configurations only add fields of an operator's own definitions."""
        try:
            roots = [
                root for file in configurations.elements for root in load(self._read(file, folder))
            ]
        except ConfigurationError:
            return False
        # `varReference` has no effect without `vars`, which is not supported.
        lists = [v for root in roots for k, v in root.entries.items() if k != "varReference"]
        specs = (s for v in lists for e in v.elements for s in e.get("fieldSpecs").elements or (e,))
        return bool(roots) and all(_DEFINITION.fullmatch(spec.get("kind").text) for spec in specs)

    def _generate(self, kind: str, entry: Tree, defaults: Tree, source: Source) -> Object:
        errors = keys.GENERATOR.check(entry, RENDER)
        data: dict[str, Tree] = {}
        with collecting(errors):
            for key, value in self._entries(entry, path_of(source).parent):
                if data.setdefault(key, value) is not value:
                    raise InputError(entry.place, "this generator defines a key twice")
        fields = {
            "apiVersion": Tree(entry.place, "v1"),
            "kind": Tree(entry.place, kind),
            "metadata": Tree(entry.place, {key: entry.get(key) for key in ("name", "namespace")}),
            "data": Tree(
                entry.place,
                {key: encode(value) if kind == "Secret" else value for key, value in data.items()},
            ),
        }
        item = Object(Tree(entry.place, fields), source, tuple(errors))
        for options in (defaults, entry.get("options")):
            for section in ("labels", "annotations"):
                item = transformers.add_metadata(item, section, options.get(section))
        return item

    def _entries(self, generator: Tree, folder: Path) -> Iterator[tuple[str, Tree]]:
        for path in (*generator.get("envs").scalars(), *generator.get("env").scalars()):
            yield from read_raw(self._read(path, folder)).items()
        for literal in generator.get("literals").elements:
            key, equals, text = literal.text.partition("=")
            if not equals:
                raise InputError(literal.place, "expected KEY=value")
            quoted = len(text) > 1 and text[0] == text[-1] and text[0] in "'\""
            yield key, evolve(literal, data=text[1:-1] if quoted else text)
        for entry in generator.get("files").elements:
            key, _, name = entry.text.rpartition("=")
            file = kustomization.locate(evolve(entry, data=name), folder, self.workspace)
            yield key or file.name, self._content(file, entry.place)

    def _content(self, path: Path, reference: Place) -> Tree:
        try:
            source = self.workspace.read(path)
        except InputError:  # A binary file, such as a key store, matters only if it is read.
            return undecodable(reference)
        return Tree(source.place(), source.text, whole_file=True)

    def _transform(self, objects: list[Object], tree: Tree, folder: Path) -> list[Object]:
        """Apply the transformers in kustomize's order."""
        if len({item.identity for item in objects}) < len(objects):
            raise UnknownValueError(tree.place, "two resources have the same kind and name")
        for entry in (*tree.get("patchesStrategicMerge").elements, *tree.get("patches").elements):
            objects = self._patch(objects, entry, folder)
        objects = [transformers.label(transformers.rename(item, tree), tree) for item in objects]
        for entry in tree.get("patchesJson6902").elements:
            objects = self._patch(objects, entry, folder)
        for entry in tree.get("replicas").elements:
            objects = transformers.scale(objects, entry)
        for entry in tree.get("images").elements:
            objects = [transformers.set_image(item, entry) for item in objects]
        return transformers.update_references(objects)

    def _patch(self, objects: list[Object], entry: Tree, folder: Path) -> list[Object]:
        if entry.text:
            entry = Tree(
                entry.place, {"patch" if kustomization.is_inline(entry) else "path": entry}
            )
        keys.PATCH.require(entry)
        inline = entry.get("patch")
        source = inline.source("patch") if inline else self._read(entry.get("path"), folder)
        for patch in filter(None, load(source)):
            objects = apply_patch(objects, patch, entry.get("target"))
        return objects


def _advise(error: Diagnostic) -> Diagnostic:
    return evolve(error, fix=error.fix or RENDER) if error.rule == UNKNOWN else error


def _absorb(objects: list[Object], generated: Object, behavior: str) -> list[Object]:
    """Add a generated object, or combine it with the one of the same name."""
    matches = [
        item for item in objects if item.kind == generated.kind and generated.names[0] in item.names
    ]
    if len(matches) != (behavior in ("merge", "replace")):
        raise InputError(
            generated.tree.place,
            "behavior must be merge or replace if, and only if, a base defines this object",
        )
    if not matches:
        return [*objects, generated]
    (old,) = matches
    kept = old.tree.get("data").entries if behavior == "merge" else {}
    data = Tree(generated.tree.place, {**kept, **generated.tree.get("data").entries})
    new = old.put(generated.tree.put(old.tree.get("metadata"), "metadata").put(data, "data"))
    if behavior == "merge":
        new = new.put(old.tree.get("binaryData"), "binaryData")
    for section in ("labels", "annotations"):
        new = transformers.add_metadata(new, section, generated.tree.get("metadata", section))
    return [new.with_unknown(*generated.unknown) if item is old else item for item in objects]
