"""Evaluates a module on demand. Values that come from a provider or the caller are unknown."""

import re
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from functools import cached_property
from typing import Any

from attrs import define, field

from splitbrain.configuration.container import MAX_REPLICAS
from splitbrain.configuration.diagnostics import InputError, Place, UnknownValueError
from splitbrain.configuration.formats.tree import load
from splitbrain.configuration.platforms.expressions import (
    FAILURES,
    Expression,
    certain,
    is_unknown,
    operate,
    spliced,
    to_text,
)
from splitbrain.configuration.platforms.terraform.functions import FUNCTIONS, Set, collection
from splitbrain.configuration.platforms.terraform.syntax import Body, parse, parse_template
from splitbrain.configuration.shell.text import (
    Argument,
    UndecidableError,
    from_source,
    limit,
    origin,
    placeholder,
    split_lines,
    to_source,
)
from splitbrain.configuration.workspace import Workspace
from splitbrain.host import ospath
from splitbrain.host.ospath import Path

MAX_STEPS = 300_000
Names = Mapping[str, Any]


@define
class Lazy:
    """An object whose attributes are computed on demand."""

    get: Callable[[str], Any]


@define
class Configuration:
    """A root module with the modules that it calls.

    owners: the instance to which each unknown attribute, such as an address, belongs.
    """

    workspace: Workspace
    folder: Path
    owners: dict[str, Instance] = field(factory=dict)
    modules: dict[Path, Body] = field(factory=dict)
    steps: int = 0

    def body(self, folder: Path, place: Place) -> Body:
        """Parse the files of a module. Raises InputError."""
        if folder not in self.modules:
            for path in (
                *folder.glob("*.tf.json"),
                *folder.glob("*.tofu"),
                *folder.glob("*.tofu.json"),
            ):
                if not self._only_sets_backend(path, place):
                    raise UnknownValueError(Place(str(path), 1), "this kind of file is not read")
            body = Body(place)
            for path in sorted(folder.glob("*.tf"), key=lambda path: (_is_override(path), path)):
                found = None if path.name.startswith(".") else self.workspace.find(path, place)
                if not found:
                    continue
                for block in parse(self.workspace.read(found)).blocks:
                    _add(body, block, _is_override(path))
            self.modules[folder] = body
        return self.modules[folder]

    def _only_sets_backend(self, path: Path, place: Place) -> bool:
        found = path.suffix == ".json" and self.workspace.find(path, place)
        roots = load(self.workspace.read(found)) if found else ()
        return [[*root.entries] for root in roots] == [["terraform"]]


def _is_override(path: Path) -> bool:
    return path.name == "override.tf" or path.name.endswith("_override.tf")


def _add(module: Body, block: Body, override: bool) -> None:
    """Add a block. One from an override file replaces arguments, and inner blocks by their type."""
    old = next((old for old in module.blocks if old.labels == block.labels), None)
    if not (override and old and block.labels[1:]):
        module.blocks.append(block)
        return
    old.attributes |= block.attributes
    old.blocks = [x for x in old.blocks if not block.named(x.labels[0])] + block.blocks
    old.text += block.text


@define(eq=False)
class Instance:
    """One instance of a resource, data source or module call."""

    module: Module
    block: Body
    name: str
    names: Names
    #: Its count is known.
    counted: bool = True
    _values: dict[str, Any] = field(factory=dict)

    @property
    def kind(self) -> str:
        """The type of a resource, or `module`."""
        return self.block.labels[-2]

    def argument(self, name: str, block: Body | None = None) -> Any:
        """Return an argument of its block or of an inner one; None if it is not given."""
        node = (block or self.block).attributes.get(name)
        if node is None:  # Before 0.12, a map could be written as a block.
            inner = (block or self.block).named(name)
            return (
                {key: self.argument(key, inner[0]) for key in inner[0].attributes}
                if inner
                else None
            )
        return self.module.value(node, {**self.names, "self": Lazy(self.attribute)})

    def blocks(self, kind: str) -> Iterator[tuple[Place, Any]]:
        """Yield the arguments of its inner blocks of a type, also if dynamic or given as a list."""
        if (node := self.block.attributes.get(kind)) and (given := self.argument(kind)):
            listed = given if isinstance(given, list) else [given]
            yield from ((node.place, x) for x in listed)
        for inner in self.block.blocks:
            if inner.labels[-1] != kind:
                continue
            scopes = [self.names]
            if inner.labels[0] == "dynamic":
                name = (
                    inner.attributes["iterator"].parts[0]
                    if "iterator" in inner.attributes
                    else kind
                )
                entries = _entries(collection(self.argument("for_each", inner)))
                scopes = [{**self.names, name: {"key": k, "value": v}} for k, v in entries]
            content = (inner.named("content") or [inner])[0].attributes
            for names in scopes:
                yield inner.place, {k: self.module.value(v, names) for k, v in content.items()}

    def attribute(self, name: str) -> Any:
        """Return what other blocks see."""
        if name not in self._values:
            unknown = self._values[name] = placeholder(re.sub(r"\W", "_", f"{self.name}_{name}"))
            self.module.configuration.owners[unknown] = self
            with suppress(InputError, *FAILURES):
                self._values[name] = self._computed(name)
        return self._values[name]

    def _computed(self, name: str) -> Any:
        if self.kind == "module":
            return self.child.output(name)
        if self.kind == "template_file" and name == "rendered":
            text = self.argument("template")
            if text is None:  # Before 0.7, it named the file.
                text = self.module.call("file", [self.argument("filename")], self.block.place)
            if self.block.named("vars"):  # Before 0.12, `$$` was an escape everywhere.
                text = Argument(re.sub(r"\$\$(?!\{)", "$", text), origin(text, self.block.place))
            return self.module.render(text, self.argument("vars") or {})
        if self.kind == "docker_image" and name in ("image_id", "latest"):
            return placeholder("image") if self.argument("build") else self.argument("name")
        if self.kind.endswith("cloudinit_config") and name == "rendered":
            return self._parts()
        return self.module.value(self.block.attributes[name], self.names)

    def _parts(self) -> dict[str, Any]:
        """Return the parts of a cloud-init archive by their file names."""
        parts = {}
        for number, part in enumerate(self.block.blocks, 1):
            content, kind = (self.argument(key, part) for key in ("content", "content_type"))
            kinds = (None, "text/plain", "text/cloud-config", "text/x-shellscript")
            if part.labels != ("part",) or kind not in kinds:
                raise UndecidableError
            if "merge_type" in part.attributes and len(self.block.blocks) > 1:
                raise UndecidableError
            if kind == "text/cloud-config" and not content.lstrip().startswith("#cloud-config"):
                content = spliced(("#cloud-config\n", content), part.place)
            name = certain(self.argument("filename", part)) or f"part-{number:03}"
            parts[f"{name} {number}"] = content
        return parts

    @cached_property
    def child(self) -> "Module":  # noqa: UP037 (attrs evaluates it)
        """The module that it calls. Raises UndecidableError unless that is in the tree."""
        source = certain(self.argument("source"))
        parent = self.module
        folder = Path(ospath.normpath(parent.folder / source))
        if not (source.startswith(".") and folder.is_dir()):
            raise UndecidableError
        given = {name: Lazy(self.argument) for name in self.block.attributes}
        body = parent.configuration.body(folder, self.block.place)
        return Module(parent.configuration, folder, body, given, f"{self.name}.")


@define(eq=False)
class Module:
    """One instance of a Terraform module."""

    configuration: Configuration
    folder: Path
    body: Body
    #: The input variables.
    given: Mapping[str, Lazy]
    #: The prefix of its instances' names.
    prefix: str = ""
    _instances: dict[Body, Any] = field(factory=dict)

    def instances(self, block: Body) -> list[Instance]:
        """Expand `count` and `for_each`. One instance stands for an unknown number."""
        found = self._expanded(block)
        return (
            [found]
            if isinstance(found, Instance)
            else [*(found.values() if isinstance(found, dict) else found)]
        )

    def _expanded(self, block: Body) -> Any:
        if block in self._instances:
            return self._instances[block]
        name = self.prefix + ".".join(block.labels[1:])
        loose = {key: placeholder(key) for key in ("count", "each")}
        repeated = block.attributes.keys() & {"count", "for_each"}
        one = self._instances[block] = Instance(self, block, name, loose, not repeated)
        with suppress(*FAILURES):
            if "count" in repeated:
                limit(count := int(one.argument("count")), MAX_REPLICAS)
                self._instances[block] = [
                    Instance(self, block, f"{name}[{n}]", {"count": {"index": n}})
                    for n in range(count)
                ]
            elif repeated:
                limit(len(items := collection(one.argument("for_each"))), MAX_REPLICAS)
                self._instances[block] = {
                    key: Instance(self, block, f"{name}[{key}]", {"each": {"key": key, "value": v}})
                    for key, v in _entries(items)
                }
        return self._instances[block]

    def _block(self, *labels: str) -> Body:
        return {block.labels: block for block in self.body.blocks}[labels]

    def _reference(self, *labels: str) -> Any:
        found = self._expanded(self._block(*labels))
        if isinstance(found, Instance):
            return Lazy(found.attribute) if found.counted else placeholder(labels[-1])
        if isinstance(found, dict):
            return {key: Lazy(instance.attribute) for key, instance in found.items()}
        return [Lazy(instance.attribute) for instance in found]

    def output(self, name: str) -> Any:
        """Return an output value."""
        return self.value(self._block("output", name).attributes["value"], {})

    def _variable(self, name: str) -> Any:
        attributes = self._block("variable", name).attributes
        value = self.given[name].get(name) if name in self.given else None
        strict = "nullable" in attributes and not self.value(attributes["nullable"], {})
        if name not in self.given or (value is None and strict):
            if "default" not in attributes:
                return placeholder(re.sub(r"\W", "_", name))
            value = self.value(attributes["default"], {})
        return self._converted(value, attributes["type"]) if "type" in attributes else value

    def _converted(self, value: Any, kind: Expression) -> Any:
        """Apply a type constraint, which may add defaults, drop attributes and merge elements."""
        match kind.kind, kind.parts:
            case "call", ("optional", (inner, *default)):
                absent = value is None and default
                return self._converted(self.value(default[0], {}) if absent else value, inner)
            case _ if value is None or is_unknown(value) or isinstance(value, Lazy):
                return value
            case "name", ("string" | "number" | "bool" as name,):
                return FUNCTIONS[f"to{name}"](value)
            case "call", ("list" | "set" as name, (inner,)):
                return FUNCTIONS[f"to{name}"](
                    [self._converted(x, inner) for x in collection(value)]
                )
            case "call", ("map", (inner,)):
                return {key: self._converted(x, inner) for key, x in value.items()}
            case "call", ("object", (inner,)):
                kinds = {key.parts[0]: own for key, own in inner.parts}
                return {key: self._converted(value.get(key), own) for key, own in kinds.items()}
        return value

    def _local(self, name: str) -> Any:
        nodes = {k: v for block in self.body.named("locals") for k, v in block.attributes.items()}
        return self.value(nodes[name], {})

    def _name(self, name: str) -> Any:
        here = ospath.relpath(self.folder, self.configuration.folder)
        scopes = {
            "var": Lazy(self._variable),
            "local": Lazy(self._local),
            "path": {"module": here, "root": ".", "cwd": "."},
            "module": Lazy(lambda call: self._reference("module", call)),
            "data": Lazy(lambda kind: Lazy(lambda label: self._reference("data", kind, label))),
        }
        return scopes.get(name) or Lazy(lambda label: self._reference("resource", name, label))

    def value(self, node: Expression, names: Names) -> Any:
        """Evaluate an expression. Raises LimitError."""
        self.configuration.steps += 1
        limit(self.configuration.steps, MAX_STEPS)
        try:
            return self._value(node, names)
        except (InputError, *FAILURES):
            return placeholder(f"line_{node.place.line}")

    def _value(self, node: Expression, names: Names) -> Any:
        def each(parts: Any) -> list[Any]:
            return [self.value(p, names) if isinstance(p, Expression) else p for p in parts]

        match node.kind, node.parts:
            case "name", (name,):
                return names[name] if name in names else self._name(name)
            case "text", parts:
                return spliced(each(parts), node.place)
            case "repeated", parts:
                return spliced(collection(*each(parts)), node.place)
            case "list", parts:
                return each(parts)
            case "object", pairs:
                return {to_text(certain(key)): value for key, value in map(each, pairs)}
            case "splat", parts:
                (items,) = each(parts)
                return [items] if isinstance(items, Lazy | dict) else items
            case "index", parts:
                return _index(*each(parts))
            case "binary", parts:
                return _binary(*each(parts))
            case "if", (test, yes, no):
                return self.value(yes if _truth(self.value(test, names)) else no, names)
            case "for", (_, _, key, _, _):
                pairs = list(self._loop(node, names))
                return {certain(k): v for k, v in pairs} if key else [value for _, value in pairs]
            case "call", (name, arguments):
                return self.call(name, each(arguments), node.place)
        return node.parts[0]

    def _loop(self, node: Expression, names: Names) -> Iterator[tuple[Any, Any]]:
        variables, items, key, value, condition = node.parts
        found = collection(self.value(items, names))
        for pair in _entries(found):
            inner = {**names, **dict(zip(reversed(variables), reversed(pair), strict=False))}
            if not condition or _truth(self.value(condition, inner)):
                yield to_text(self.value(key, inner)) if key else "", self.value(value, inner)

    def call(self, name: str, arguments: list[Any], place: Place) -> Any:
        """Apply a function."""
        if name not in ("file", "filebase64", "templatefile"):
            if name.endswith("..."):
                name = name[:-3]
                arguments = [*arguments[:-1], *collection(arguments[-1])]
            return FUNCTIONS[name](*arguments)
        workspace = self.configuration.workspace
        if not (path := workspace.find(self.configuration.folder / certain(arguments[0]), place)):
            raise UndecidableError
        source = workspace.read(path)
        text = Argument(source.text, [line.place for line in from_source(source)] or [place])
        if name == "templatefile":
            return self.render(text, arguments[1])
        return text if name == "file" else FUNCTIONS["base64encode"](text)

    def render(self, text: str, variables: Names) -> Any:
        """Evaluate a template."""
        lines = split_lines(certain(text), origin(text, self.body.place))
        template = parse_template(to_source(lines, "template", self.body.place))
        return self.value(template, collection(variables))


def _entries(items: Any) -> list[tuple[Any, Any]]:
    if isinstance(items, Set):
        return [(item, item) for item in items]
    return sorted(items.items()) if isinstance(items, dict) else [*enumerate(items)]


def _truth(value: Any) -> bool:
    return {"true": True, "1": True, "false": False, "0": False}[to_text(value)]


def _index(subject: Any, key: Any) -> Any:
    if is_unknown(subject):
        return subject
    if isinstance(subject, Lazy):
        return subject if key in (0, "0") else subject.get(certain(key))
    if (
        isinstance(subject, list)
        and isinstance(key, str)
        and len(subject) == 1
        and not key.isdecimal()
    ):
        return _index(subject[0], key)  # Before 0.12, a count of 1 needed no index.
    return subject[int(key)] if isinstance(subject, list) else collection(subject)[to_text(key)]


def _binary(sign: str, left: Any, right: Any) -> Any:
    if sign in ("&&", "||"):
        return (all if sign == "&&" else any)(map(_truth, (left, right)))
    if sign in ("==", "!="):
        # Whether 1 equals "1" depends on the release, and on the declared types.
        if type(left) is not type(right) and to_text(left) == to_text(right) and left != right:
            raise UndecidableError
        same = to_text(certain(left)) == to_text(certain(right)) and left == right
        return same == (sign == "==")
    left, right = (int(to_text(number)) for number in (left, right))
    if sign == "%":  # The result has the sign of the dividend.
        return abs(left) % abs(right) * (-1 if left < 0 else 1)
    if sign == "/" and left % right:
        raise UndecidableError
    return operate(sign, left, right)
