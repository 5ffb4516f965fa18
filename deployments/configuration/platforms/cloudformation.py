"""The machines of a CloudFormation template, with their user data and `AWS::CloudFormation::Init`."""

import re
import shlex
from collections.abc import Iterator, Mapping
from contextlib import suppress
from typing import Any

from attrs import define, evolve

from splitbrain.configuration.container import MAX_REPLICAS, Programs
from splitbrain.configuration.diagnostics import Place, UnknownValueError
from splitbrain.configuration.formats.tree import Tree, load
from splitbrain.configuration.platforms.cloud_init import boot
from splitbrain.configuration.platforms.expressions import (
    FAILURES,
    certain,
    is_unknown,
    spliced,
    to_text,
)
from splitbrain.configuration.platforms.machine import Machine
from splitbrain.configuration.settings import Guess, Platform, Setting, Workload
from splitbrain.configuration.shell.text import Argument, limit, origin, placeholder, to_setting
from splitbrain.configuration.sources import Source
from splitbrain.configuration.workspace import Workspace
from splitbrain.traces.characters import printable

_NAMES = "Ref Sub Join Select Split Base64 FindInMap If Equals Not And Or Condition GetAtt GetAZs"
_TAGS = [f"!{name}" for name in (*_NAMES.split(), "ImportValue", "Cidr")]
_GROUP = "AWS::AutoScaling::AutoScalingGroup"
_TEMPLATES = ("AWS::AutoScaling::LaunchConfiguration", "AWS::EC2::LaunchTemplate")
#: Code that a resource runs.
_CODE = re.compile(r"UserData|ContainerDefinitions|CloudFormation::Init")
#: The names of files that may create a stack, and the ways in which they pass parameters.
_CALLER = re.compile(r".*\.(?:json|ya?ml|template|toml|sh|tf|py)|Makefile")
_VALUES = re.compile(
    r"ParameterKey|parameter[-_]overrides|TemplateURL|template_parameters|aws_cloudformation_stack"
    r'|\A\s*\{\s*"Parameters"|(?m:^parameters:)'
)
_MAX_STEPS = 100_000


def machines(source: Source, workspace: Workspace, programs: Programs) -> list[Machine]:
    """Return the machines of a stack with default parameters. Raises InputError and LimitError."""
    (root,) = load(source, tags=_TAGS)
    if macro := root.get("Transform") or root.get("Resources", "Fn::Transform"):
        raise UnknownValueError(macro.place, "transforms are not applied")
    stack = _Stack(root)
    found = []
    guesses = [*_overrides(source, root, workspace)]
    resources = root.get("Resources").entries
    templates = [name for name, own in resources.items() if own.get("Type").text in _TEMPLATES]
    for name, resource in resources.items():
        properties = resource.get("Properties")
        data = properties.get("UserData") or properties.get("LaunchTemplateData", "UserData")
        if sum(_launches(resource, template) for template in templates) > 1:
            raise UnknownValueError(resource.place, "this resource has several launch templates")
        if not data and _CODE.search(code := str(resource.unlocated())) and programs.mentions(code):
            guesses.append(
                Guess(
                    f"the resource at {resource.place} runs no server",
                    "cloudformation/other-resource",
                )
            )
        if not data:
            continue
        for workload in stack.workloads(name, resource):
            machine = Machine.create(evolve(workload, scope=source.file), programs, workspace)
            text = stack.value(data)
            _install_helpers(machine, stack, to_text(text), resource)
            boot(machine, [("", to_text(text))], data.place)
            found.append(machine)
            limit(len(found), 10 * MAX_REPLICAS)
    for resource in resources.values():
        if resource.get("Type").text != "AWS::SSM::Association":
            continue
        for machine in found:
            machine.distrust(resource.place, "this resource may change the machines")
    for machine in found:
        machine.workload = machine.workload.assuming(*guesses)
    return found


def _overrides(source: Source, root: Tree, workspace: Workspace) -> Iterator[Guess]:
    """Doubt the defaults if another file gives some stack a parameter of the same name."""
    names = {name for name, own in root.get("Parameters").entries.items() if own.get("Default")}
    if not names:
        return
    for path in workspace.walked:
        if _CALLER.fullmatch(path.name) and str(path) != source.file:
            text = workspace.text(path)
            if _VALUES.search(text) and not names.isdisjoint(re.findall(r"\w+", text)):
                yield Guess(
                    f"{printable(str(path))} changes no deciding parameter of the stack",
                    "cloudformation/parameters",
                )
                return


@define
class _Stack:
    root: Tree
    steps: int = 0

    def workloads(self, name: str, resource: Tree) -> Iterator[Workload]:
        """Yield an instance, or the machines that groups and instances make from a template."""
        users = {name: resource}
        if resource.get("Type").text in _TEMPLATES:
            resources = self.root.get("Resources").entries.items()
            users = {key: user for key, user in resources if _launches(user, name)}
        notes: tuple[str, ...] = ("the stack's parameters have their defaults",)
        for key, user in (users or {name: Tree(resource.place)}).items():
            size = self._size(user)
            place = resource.place
            count = Setting("count", "1", place)
            if size is None:
                count = to_setting("count", placeholder("the number of machines"), place)
            if size is None and user.get("Condition"):
                notes += (
                    Guess(
                        f"the condition at {user.get('Condition').place} holds",
                        "cloudformation/condition",
                    ),
                )
            instances = 1 if size is None else size
            for number in range(instances):
                own = f"{key}[{number}]" if size and size > 1 else key
                yield Workload(place, Platform.CLOUDFORMATION, own, replicas=count, notes=notes)

    def _size(self, user: Tree) -> int | None:
        with suppress(*FAILURES):
            if (name := user.get("Condition").text) and not self._holds(name):
                return 0
            if user.get("Type").text != _GROUP:
                return {"AWS::EC2::Instance": 1}[user.get("Type").text]
            sizes = (self.value(user.get("Properties", k)) for k in ("DesiredCapacity", "MinSize"))
            limit(size := int(next((size for size in sizes if size is not None), "")), MAX_REPLICAS)
            return size
        return None

    def _holds(self, name: str) -> bool:
        return {True: True, False: False}[self.value(self.root.get("Conditions", name))]

    def value(self, tree: Tree) -> Any:
        """Apply the intrinsic functions. Scalars are text, and what AWS computes is unknown."""
        self.steps += 1
        limit(self.steps, _MAX_STEPS)
        (key, inner), *others = [*tree.entries.items()] or [("", tree)]
        if tree.tag:
            key = f"Fn::{tree.tag[1:]}"
            inner = evolve(tree, tag="")
            others = []
        if not others and (key in ("Ref", "Condition") or key.startswith("Fn::")):
            with suppress(*FAILURES):
                return self._function(key.removeprefix("Fn::"), self.value(inner), inner.place)
            return placeholder(re.sub(r"\W+", "_", inner.text) or f"line_{tree.place.line}")
        if isinstance(tree.data, dict):
            return {key: self.value(inner) for key, inner in tree.data.items()}
        if isinstance(tree.data, tuple):
            return [*map(self.value, tree.data)]
        return tree.data and Argument(tree.text, tree.source("").places or [tree.place])

    def _function(self, name: str, given: Any, place: Place) -> Any:
        match name, given:
            case "Ref", str():
                return self._reference(given)
            case "Base64", _:
                return given
            case "Sub", str():
                return self._substituted(given, {}, place)
            case "Sub", [text, names]:
                return self._substituted(text, names, place)
            case "Join", [glue, list(items)]:
                return spliced([part for item in items for part in (glue, item)][1:], place)
            case "Split", [glue, text]:
                return certain(text).split(glue)
            case "Select", [index, list(items)]:
                return items[int(index)]
            case "FindInMap", [*keys] if found := self.root.get("Mappings", *certain(keys)):
                return self.value(found)
            case "If", [condition, yes, no]:
                return yes if self._holds(condition) else no
            case "Condition", str():
                return self._holds(given)
            case "Equals", [left, right]:
                return certain(left) == certain(right)
            case "Not", [bool(truth)]:
                return not truth
            case "And" | "Or", [*truths]:
                return (all if name == "And" else any)(certain(truths))
        raise KeyError(name)

    def _reference(self, name: str) -> Any:
        parameter = self.root.get("Parameters", name)
        kind = parameter.get("Type").text
        default = parameter.get("Default")
        if name == "AWS::NoValue":
            return None
        if default.data is None or "SSM::" in kind:
            return placeholder(re.sub(r"\W+", "_", name))
        return default.text.split(",") if "List" in kind else default.text

    def _substituted(self, text: str, names: Mapping[str, Any], place: Place) -> Argument:
        def replacement(match: re.Match[str]) -> str:
            if match[1].startswith("!"):
                return "${" + match[0][3:]
            return to_text(names[match[1]] if match[1] in names else self._reference(match[1]))

        limit(len(result := re.sub(r"\$\{([^{}]*)\}", replacement, text)))
        return Argument(result, origin(text, place))


def _launches(user: Tree, template: str) -> bool:
    if user.get("Properties", "UserData"):  # An instance's own replaces that of its template.
        return False
    properties = user.get("Properties").entries.items()
    parts = (tree for key, tree in properties if key.startswith(("Launch", "MixedInstances")))
    return any(x.text.partition(".")[0] == template for tree in parts for x in tree.scalars())


def _install_helpers(machine: Machine, stack: _Stack, script: str, resource: Tree) -> None:
    """Write a `cfn-init` that applies the metadata which the user data asks for, if that is clear."""
    calls = re.findall(r"cfn-init +(-[^;|&>\n]*)", script.replace("\\\n", " "))
    helpers = dict.fromkeys(("cfn-signal", "cfn-hup"), "")
    with suppress(*FAILURES):
        (call,) = calls
        (owner,) = re.findall(r"(?:-r|--resource)[ =]+[\"']?(\w+)", call)
        if re.search(r'(?<!\S)[^\s-]\S* +"?\$', call):  # A variable may hold further options.
            raise KeyError(call)
        sets = re.findall(r"(?<!\S)(?:-c|--configs\w*)[ =]*(\S+)", call) or ["default"]
        tree = stack.root.get("Resources", owner, "Metadata", "AWS::CloudFormation::Init")
        metadata = stack.value(tree)
        names = _configs(sets[0].strip("\"'").split(","), metadata.get("configSets"))
        steps = [step for name in names for step in _steps(metadata[name], machine, tree.place)]
        helpers["cfn-init"] = spliced([x for step in steps for x in (step, "\n")], tree.place)
    for folder in ("/opt/aws/bin", "/usr/local/bin"):
        for name, text in helpers.items():
            code = spliced(("#!/bin/sh\n", text), resource.place)
            machine.write(f"{folder}/{name}", code, resource.place)


def _configs(names: list[str], sets: Mapping[str, Any] | None) -> Iterator[str]:
    for item in (item for name in names for item in (sets or {"default": ["config"]})[name]):
        yield from _configs([item["ConfigSet"]], sets) if isinstance(item, dict) else [item]


def _steps(config: Mapping[str, Any], machine: Machine, place: Place) -> Iterator[str]:
    """Yield the commands that apply a config. Its files are stored under other names until then."""
    for folder in config.get("sources", ()):
        yield f"tar -xf /tmp/source -C {shlex.quote(folder)}"
    for path, file in config.get("files", {}).items():
        content = file.get("content", placeholder("download"))
        if file.keys() & {"context", "encoding"}:
            content = placeholder("content")
        staged = f"/tmp/cfn/{len(machine.state.files.changes)}"
        machine.write(staged, to_text(content), place)
        yield f"mv {staged} {shlex.quote(path)}"
    for _, step in sorted(config.get("commands", {}).items()):
        command = (
            step["command"] if isinstance(step["command"], str) else shlex.join(step["command"])
        )
        if is_unknown(cwd := step.get("cwd", "/")):
            raise KeyError(cwd)
        exports = "".join(f"export {k}={shlex.quote(v)}; " for k, v in step.get("env", {}).items())
        test = f"if {step.get('test', 'true')}; then "
        yield spliced((f"({exports}cd {cwd}; {test}", command, "\nfi)"), origin(command, place)[0])
