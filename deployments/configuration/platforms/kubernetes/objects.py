"""Parses the relevant Kubernetes objects of a manifest."""

import base64
import re
from collections.abc import Iterator

from attrs import evolve, frozen

from splitbrain.configuration.diagnostics import (
    Diagnostic,
    InputError,
    Place,
    UnknownValueError,
    unknown,
)
from splitbrain.configuration.formats.tree import MAX_VALUES, Tree, load
from splitbrain.configuration.platforms.kubernetes import keys
from splitbrain.configuration.sources import Source

#: Limit on the objects of one file or kustomization.
MAX_OBJECTS = 5_000
#: The path to the pod template in each kind of workload.
TEMPLATES: dict[str, tuple[str, ...]] = {
    "Pod": (),
    "CronJob": ("spec", "jobTemplate", "spec", "template"),
    **dict.fromkeys(
        (
            "DaemonSet",
            "Deployment",
            "DeploymentConfig",
            "Job",
            "ReplicaSet",
            "ReplicationController",
            "Rollout",
            "StatefulSet",
        ),
        ("spec", "template"),
    ),
}
DATA_KINDS = ("ConfigMap", "Secret")
AUTOSCALERS = ("HorizontalPodAutoscaler", "ScaledObject")
#: Kinds that only support a workload.
SUPPORTING = (*DATA_KINDS, *AUTOSCALERS, "PersistentVolumeClaim", "Service")
#: Kinds that are skipped without being parsed.
IRRELEVANT = re.compile(
    r"""APIService|Certificate|(Cluster)?(Issuer|Role|RoleBinding)|ClusterServiceVersion
    |CustomResourceDefinition|Ingress(Class)?|LimitRange|\w+WebhookConfiguration|Namespace
    |NetworkPolicy|PersistentVolume|Pod(DisruptionBudget|Monitor|SecurityPolicy)|PriorityClass
    |PrometheusRule|ResourceQuota|Route|Service(Account|Monitor)|StorageClass""",
    re.VERBOSE,
)

#: A longer default stays unresolved, which bounds the size of a processed Template.
_MAX_PARAMETER = 500
_KIND = re.compile(r"""(?m)^kind:[ \t]*["']?(\w+)""")
_NAME_FIELD = re.compile(r"""[ {](kind|name|namespace): *["']?([\w.-]+)""")
_PARAMETER = re.compile(r"\$\{(?:(\w+)|\{(\w+)\})\}")
_PLACEHOLDER_VALUE = re.compile(r"(?m)^( *(?:- +)?[\w./-]+: +| *- +)(\{\{(?!.*indent).*)$")


@frozen(eq=False)
class Object:
    """A Kubernetes object. `former` lists the namespaces and names that kustomize has replaced."""

    tree: Tree
    source: Source
    unknown: tuple[Diagnostic, ...] = ()
    former: tuple[tuple[str, str], ...] = ()

    @property
    def kind(self) -> str:
        """The kind, without its API group."""
        return self.tree.get("kind").text

    @property
    def name(self) -> str:
        """The current name."""
        return self.tree.get("metadata", "name").text

    @property
    def namespace(self) -> str:
        """The namespace; empty if it is chosen at deployment."""
        return self.tree.get("metadata", "namespace").text

    @property
    def identity(self) -> tuple[str, str, str]:
        """The kind, effective namespace and name, which are unique in a cluster."""
        return self.kind, self.namespace or "default", self.name

    @property
    def names(self) -> tuple[tuple[str, str], ...]:
        """Every namespace and name that the object has had, oldest first."""
        return (*self.former, self.identity[1:])

    @property
    def pod(self) -> Tree:
        """The pod template; false if this is no workload."""
        path = TEMPLATES.get(self.kind)
        return Tree(self.tree.place) if path is None else self.tree.get(*path)

    def put(self, value: Tree, *path: str) -> Object:
        """Return a copy that has `value` below these keys."""
        changed = evolve(self, tree=self.tree.put(value, *path))
        return changed if changed.identity == self.identity else evolve(changed, former=self.names)

    def with_unknown(self, *diagnostics: Diagnostic) -> Object:
        """Return a copy that is affected by constructs that were not applied."""
        return evolve(self, unknown=tuple(dict.fromkeys((*self.unknown, *diagnostics))))

    def require_known(self) -> None:
        """Raise UnknownValueError if a construct that was not applied affects the object."""
        for problem in self.unknown:
            raise UnknownValueError(problem.location, problem.message, problem.fix)

    def data(self) -> dict[str, Tree]:
        """Return the decoded entries of a ConfigMap or Secret. Raises InputError."""
        self.require_known()
        keys.DATA.require(self.tree)
        encoded, text = ("data", "stringData") if self.kind == "Secret" else ("binaryData", "data")
        entries = {key: _decode(value) for key, value in self.tree.get(encoded).entries.items()}
        for key, value in self.tree.get(text).entries.items():
            if isinstance(value.data, dict | tuple):
                raise InputError(value.place, f"an entry of a {self.kind} must be text")
            entries[key] = value or Tree(value.place, "")
        return entries


def _decode(value: Tree) -> Tree:
    try:
        text = base64.b64decode(value.text.replace("\n", ""), validate=True).decode()
    except ValueError:
        return undecodable(value.place)
    return evolve(value, data=text.replace("\r\n", "\n"), literal=False)


def encode(value: Tree) -> Tree:
    """Return a value in base64, as a Secret stores it."""
    return evolve(value, data=base64.b64encode(value.text.encode()).decode())


def undecodable(place: Place) -> Tree:
    """Return the value of an entry that is not text."""
    return Tree(place, "${binary}", missing=("the text of an undecodable entry",))


def read_objects(source: Source) -> tuple[list[Object], list[Diagnostic]]:
    """Return the objects of a file, and the errors of the documents that could not be parsed."""
    objects: list[Object] = []
    errors: list[Diagnostic] = []
    offset = size = 0
    for text in re.split(r"(?m)^(?=---(?:\s|$))", source.text):
        kinds = _KIND.findall(text)
        if not kinds or not all(map(IRRELEVANT.fullmatch, kinds)):
            document = evolve(source, text=text)
            try:
                trees = [tree for root in _parse(document, offset) for tree in _unpack(root)]
                objects += (Object(tree, source) for tree in trees)
                size += sum(1 for tree in trees if "*" in text for _ in tree.scalars())
            except InputError as error:
                errors.append(error.diagnostic)
                objects += (
                    Object(tree, source, (error.diagnostic,)) for tree in _header(document, offset)
                )
        if len(objects) + len(errors) > MAX_OBJECTS or size > MAX_VALUES:
            message = (
                f"the file exceeds the limit of {MAX_OBJECTS:,} objects or {MAX_VALUES:,} values"
            )
            return [], [unknown(source.place(offset + 1), message)]
        offset += text.count("\n")
    return objects, errors


def _parse(document: Source, offset: int) -> list[Tree]:
    try:
        return load(document, offset=offset)
    except InputError:
        if not re.search(r"\{[{%]", document.text):
            raise
    quoted = _PLACEHOLDER_VALUE.sub(
        lambda match: match[1] + "'" + match[2].replace("'", "''") + "'", document.text
    )
    try:
        return load(evolve(document, text=quoted), offset=offset)
    except InputError as error:
        raise UnknownValueError(
            error.diagnostic.location,
            "not valid YAML; this looks like a template",
            "Render it first; audit --render does so for a Helm chart.",
        ) from None


def _header(document: Source, offset: int) -> list[Tree]:
    """Recover the names in a broken ConfigMap or autoscaler, so that its workload becomes unknown."""
    kind = _KIND.search(document.text)
    place = document.place(offset + 1)
    if not kind or kind[1] not in (*DATA_KINDS, *AUTOSCALERS):
        return []
    tree = Tree(place, {"kind": Tree(place, kind[1])})
    for path in (("metadata",), ("spec", "scaleTargetRef")):
        block = re.search(rf"{path[-1]}:.*(?:\n[ #{{].*|\n(?=\n))*", document.text)
        if not block:
            continue
        for key, value in reversed(_NAME_FIELD.findall(block[0])):
            tree = tree.put(Tree(place, value), *path, key)
    return [tree]


def _unpack(tree: Tree) -> Iterator[Tree]:
    """Yield an object, or the objects of a List or an OpenShift Template."""
    kind = tree.get("kind").text
    if "$" in kind:
        raise UnknownValueError(tree.get("kind").place, "this object's kind is a placeholder")
    if kind.endswith("List") or (kind == "Template" and tree.get("objects")) or tree.elements:
        defaults = {
            parameter.get("name").text: value
            for parameter in tree.get("parameters").elements
            if len(value := parameter.get("value").text) <= _MAX_PARAMETER
        }
        tree = _with_parameters(tree, defaults) if defaults else tree
        for item in (tree.get("items") or tree.get("objects") or tree).elements:
            implied = Tree(item.place, kind.removesuffix("List"))
            yield from _unpack(item.put(item.get("kind") or implied, "kind"))
    elif kind == "PetSet":  # The StatefulSet of Kubernetes 1.3 and 1.4.
        yield tree.put(Tree(tree.place, "StatefulSet"), "kind")
    elif kind and not IRRELEVANT.fullmatch(kind):
        yield tree
    elif not kind and tree.get("spec"):
        raise InputError(tree.place, "this object has no kind")


def _with_parameters(tree: Tree, defaults: dict[str, str]) -> Tree:
    """Apply the default values of an OpenShift Template's parameters, as `oc process` does."""
    if isinstance(tree.data, dict):
        return evolve(tree, data={k: _with_parameters(v, defaults) for k, v in tree.data.items()})
    if isinstance(tree.data, tuple):
        return evolve(tree, data=tuple(_with_parameters(item, defaults) for item in tree.data))
    text = _PARAMETER.sub(lambda match: defaults.get(match[1] or match[2]) or match[0], tree.text)
    return evolve(tree, data=text) if tree.text else tree
