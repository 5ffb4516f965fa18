"""The fail-closed rules, applied to every cluster before its system sees it."""

from collections.abc import Iterator
from difflib import get_close_matches
from functools import lru_cache

from attrs import evolve

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.conclusions import Unmodelled
from splitbrain.configuration.diagnostics import Diagnostic, InputError, unknown
from splitbrain.configuration.schema import Schema
from splitbrain.configuration.secrets import MASK, after_empty_secret
from splitbrain.configuration.settings import Setting, require_variables, unfilled

#: The similarity from which an unknown name counts as a misspelling.
_NEAR = 0.9


def blockers(cluster: Cluster, schema: Schema, given: frozenset[str]) -> list[Diagnostic]:
    """Return the reasons why a cluster gets no verdict. `given` are the parameters set by options."""
    problems = [problem for node in cluster.nodes for problem in node.unknown]
    deciding = []
    for node, setting, shown in _settings(cluster, schema):
        spec = schema.spec(setting.name)
        if spec is None:
            problems += _suspicious_name(schema, node, setting, shown.name)
        elif not (spec.ignored or spec.partial or spec.parameter in given):
            deciding.append(setting)
    try:
        require_variables(deciding)
    except InputError as error:
        problems.append(error.diagnostic)
    return list({(problem.location, problem.rule): problem for problem in problems[::-1]}.values())[
        ::-1
    ]


def unknown_names(cluster: Cluster, schema: Schema) -> Iterator[Diagnostic]:
    """Warn about names that the schema lacks: servers gain settings with every release."""
    settings = {s.name: s for *_, s in _settings(cluster, schema) if not schema.spec(s.name)}
    if settings:
        names = list(settings)
        more = f" and {len(names) - 5} more" if len(names) > 5 else ""
        message = f"unknown to splitbrain, and not checked: {', '.join(names[:5])}{more}"
        yield Diagnostic("input/unknown-setting", "warning", settings[names[0]].place, message)


def unmodelled(cluster: Cluster, schema: Schema) -> tuple[Unmodelled, ...]:
    """Return the user's settings that the model does not use, each with the reason."""
    found: dict[str, Unmodelled] = {}
    for *_, setting in _settings(cluster, schema):
        spec = schema.spec(setting.name)
        if setting.form != "image" and (spec is None or spec.ignored):
            reason = spec.ignored if spec else "unknown to splitbrain"
            found.setdefault(setting.name, Unmodelled(setting, reason))
    return tuple(found.values())


def _settings(cluster: Cluster, schema: Schema) -> Iterator[tuple[Node, Setting, Setting]]:
    """Yield each setting, also as it may be shown. A fragment has names of its own."""
    for node in cluster.nodes:
        if node.fragment:
            continue
        hidden = after_empty_secret(node.document.settings.values())
        for setting in node.document.settings.values():
            hide = setting.name in hidden and not schema.spec(setting.name)
            yield node, setting, evolve(setting, name=MASK, value=MASK) if hide else setting


def _suspicious_name(
    schema: Schema, node: Node, setting: Setting, name: str
) -> Iterator[Diagnostic]:
    if unfilled(setting.name) or setting.name.startswith("$"):
        message = f"{name} is an unresolved placeholder, which may stand for any setting"
        yield unknown(setting.place, message, "Render the template first.")
    elif setting.name.startswith((";", "//")) and node.document.format == "properties":
        return  # It is meant as a comment, and Java's servers ignore unknown names.
    elif (meant := _near_miss(schema, setting.name)) and not schema.find(node, meant):
        message = f"{name} is not a known setting; did you mean {meant}?"
        yield Diagnostic("input/misspelt-setting", "error", setting.place, message)


@lru_cache(maxsize=4096)
def _near_miss(schema: Schema, name: str) -> str:
    """Return the deciding setting that a name appears to misspell, or ""."""
    deciding = {
        alias.lower(): alias
        for spec in schema.specs
        for alias in (spec.name, *spec.aliases)
        if not spec.ignored and "*" not in alias
    }
    near = get_close_matches(name.lower(), deciding, 1, _NEAR if len(name) > 15 else 0.85)
    return deciding[near[0]] if near else ""
