"""Describe the public interface of the installed splitbrain as JSON.

Run this file with a release's interpreter to write that release's `interface.json`.
"""

import inspect
import json
import pkgutil
from importlib import import_module
from importlib.util import find_spec

import attrs
import click

import splitbrain.properties
from splitbrain.checks import catalogue, registry
from splitbrain.cli.main import cli

#: Exported by `splitbrain`, but left out of its `__all__`.
UNLISTED = ["deep_check", "tolerates"]
#: Documented objects outside `splitbrain.__all__` and `splitbrain.properties`.
DOCUMENTED = {
    "splitbrain.api": "CheckReport",
    "splitbrain.configuration.conclusions": "Choice Configuration Membership Origin Reader",
    "splitbrain.configuration.diagnostics": "Diagnostic InputError",
    "splitbrain.configuration.scenarios": "DEEP_SCENARIOS NotSearched Search",
    "splitbrain.configuration.schema": "Schema SettingSpec derived ignored",
    "splitbrain.configuration.settings": "boolean items merge require_variables",
    "splitbrain.configuration.system": "CheckSpec Fix ModelSpec SystemSpec",
    "splitbrain.deep.api": "Violation",
    "splitbrain.errors": "ConfigurationError ModelError SplitbrainError UsageError",
    "splitbrain.locks.fault_table": "Cell FaultTable Grade Row",
    "splitbrain.locks.runtime.node": "Node",
    "splitbrain.proofs": "Counterexample ProofReport RefusedError Scope Verdict prove",
    "splitbrain.reproduce.driver": "BASE_KEY Driver Expected Server",
    "splitbrain.reproduce.hosts": "Hosts",
    "splitbrain.reproduce.symptoms": (
        "diverging_writes lost_data_set lost_write no_writer stale_read two_writers"
    ),
    "splitbrain.spec.properties": "at_rest history invariant reachable recoverable step",
    "splitbrain.stores": "Kubernetes Plain Postgres Redis SQLite",
    "splitbrain.traces.render": "render",
}


def flags(command=cli, path="splitbrain"):
    """The options of each command, and `OPTION=VALUE` for each choice."""
    options = [p for p in command.params if isinstance(p, click.Option)]
    names = [name for p in options for name in (*p.opts, *p.secondary_opts)]
    names += [f"{p.opts[0]}={value}" for p in options for value in getattr(p.type, "choices", ())]
    found = {path: names}
    if isinstance(command, click.Group):
        context = click.Context(command)
        for name in command.list_commands(context):
            found |= flags(command.get_command(context, name), f"{path} {name}")
    return found


def parameters(function):
    """The parameters of a callable: `name=` is optional, and `*name` is not positional."""
    return [
        ("*" if p.kind > p.POSITIONAL_OR_KEYWORD else "")
        + p.name
        + ("=" if p.default is not p.empty or p.kind in (p.VAR_POSITIONAL, p.VAR_KEYWORD) else "")
        for p in inspect.signature(function).parameters.values()
    ]


def key_paths(value, path=""):
    """The path of every key in a JSON value."""
    if isinstance(value, list):
        return {found for item in value for found in key_paths(item, path)}
    if isinstance(value, dict):
        return {
            found
            for key, item in value.items()
            for found in (f"{path}/{key}", *key_paths(item, f"{path}/{key}"))
        }
    return set()


def _signature(value):
    described = inspect.isfunction(value) or (isinstance(value, type) and attrs.has(value))
    return " ".join(parameters(value)) if described else None


def _members(module, names=None):
    """Signatures by dotted name. By default, of everything public that the module defines."""
    namespace = import_module(module)
    source = inspect.getsource(namespace)
    names = names or [
        name
        for name in vars(namespace)
        if name[0] != "_"
        and any(
            f"\n{text}" in source
            for text in (f"def {name}(", f"class {name}(", f"class {name}:", f"{name} = ")
        )
    ]
    found = {}
    for name in names:
        value = getattr(namespace, name)
        found[name] = _signature(value)
        if isinstance(value, type):
            for cls in reversed(value.__mro__):
                if cls is value or cls.__module__.startswith("splitbrain.models"):
                    for member, method in vars(cls).items():
                        if member[0] != "_" and inspect.isfunction(method):
                            found[f"{name}.{member}"] = _signature(method)
    return found


def _python():
    whole = [
        m.name
        for m in pkgutil.walk_packages(splitbrain.properties.__path__, "splitbrain.properties.")
    ]
    whole += [f"splitbrain.models.components.{name}" for name in ("clock", "lease", "zookeeper")]
    whole += [model.protocol.__module__ for model in registry.installed()]
    return (
        {"splitbrain": _members("splitbrain", splitbrain.__all__ + UNLISTED)}
        | {module: _members(module, names.split()) for module, names in DOCUMENTED.items()}
        | {module: _members(module) for module in whole}
    )


def _model(model):
    bugs = model.protocol.__module__.removesuffix("model") + "bugs"
    classes = vars(import_module(bugs)).values() if find_spec(bugs) else ()
    rows = catalogue.read(model).rows
    return {
        "knobs": [name for knob in model.knobs() for name in (knob.name, knob.setting) if name],
        "properties": [prop.name for prop in model.protocol.properties],
        "variants": [
            cls.__name__
            for cls in classes
            if isinstance(cls, type)
            and issubclass(cls, splitbrain.Protocol)
            and cls.__module__ == bugs
        ],
        "rows": [name for row in rows for name in (row.name, *row.ids)],
    }


if __name__ == "__main__":
    models = {model.name: _model(model) for model in registry.installed()}
    print(json.dumps({"flags": flags(), "models": models, "python": _python()}, indent=1))
