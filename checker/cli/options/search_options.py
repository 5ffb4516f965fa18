"""The search options, each named after the field of `SearchRequest` or `Limits` that it sets."""

import re
from collections.abc import Callable, Sequence
from typing import Any, get_args

import attrs
import click

from splitbrain.checks.planner import options_of, refuse
from splitbrain.checks.reducing.default_reductions import permitted_reductions
from splitbrain.cli.options.checkpoint import without_options
from splitbrain.host.memory import obtainable, resident
from splitbrain.host.processors import cores
from splitbrain.search.api import DEFAULT_WALKS, ENDLESS, HUNT_SECONDS, WALK_DEPTH, Limits, Search
from splitbrain.search.request import SearchRequest

#: The default --max-memory, as a fraction of the available memory.
SHARE = 0.8


class SizeType(click.ParamType):  # type: ignore[type-arg]
    """A number of bytes, such as 800M or 4G."""

    name = "SIZE"

    def convert(self, value: Any, param: Any, ctx: Any) -> int:
        match = re.fullmatch(r"([0-9]+(?:\.[0-9]+)?)([KMGT]?)(?:I?B)?", str(value).upper())
        size = int(float(match[1]) * 1024 ** " KMGT".index(match[2] or " ")) if match else 0
        if not size:
            self.fail(f"{value!r} is not a size: write 800M or 4G", param, ctx)
        return size


class SecondsType(click.ParamType):  # type: ignore[type-arg]
    """A duration in seconds. Unlike `float`, it rejects "nan" and "inf"."""

    name = "SECONDS"

    def convert(self, value: Any, param: Any, ctx: Any) -> float:
        if re.fullmatch(r"[0-9]*\.?[0-9]+", str(value)) is None:
            self.fail(f"{value!r} is not a number of seconds: write 60 or 0.5", param, ctx)
        return float(value)


def _profile(ctx: click.Context, param: click.Parameter, wanted: bool) -> None:
    if wanted and not ctx.resilient_parsing:
        from splitbrain.cli.options.profile import profiled

        # The root context is closed even if a later option is invalid.
        ctx.find_root().with_resource(profiled())


#: The option groups in --help.
SEARCH_GROUPS = {
    "Search": (
        "search",
        "until",
        "engine",
        "workers",
        "symmetry",
        "reduce",
        "reduce_when_large",
        "seed",
        "walks",
        "cache",
        "profile",
    ),
    "Limits": ("depth", "states", "seconds", "memory"),
}
#: The options that choose a single search, by the names of their parameters.
_SINGLE_SEARCH_OPTIONS = (
    "start", "search", "until", "seed", "walks", "states", "depth", "checkpoint", "checkpoint_every",
    "resume", "spill", "cluster", "quiescent_faults", "require",
)  # fmt: skip

_OPTIONS = [
    click.option(
        "--search",
        type=click.Choice(get_args(Search)),
        default="bfs",
        show_default=True,
        help="bfs finds the shortest counterexample, except in a large or reduced search; hunt"
        " finds bugs in scopes too large to search.",
    ),
    click.option(
        "--continue",
        "until",
        flag_value="decided",
        help="Continue after the first violation, until every property is decided.",
    ),
    click.option(
        "--engine",
        type=click.Choice(["auto", "table", "reference"]),
        default="auto",
        hidden=True,
    ),
    click.option(
        "--workers",
        type=click.IntRange(1, 64),
        metavar="N",
        help="Threads, or processes of a hunt; by default all cores."
        " Exhaustive results do not depend on it.",
    ),
    click.option(
        "--symmetry/--no-symmetry",
        default=None,
        help="Enable symmetry reduction, or exclude it from the reductions.",
    ),
    click.option(
        "--reduce/--no-reduce",
        default=None,
        help="Skip equivalent states from the start, or never. By default, a breadth-first"
        " search begins to skip them once it proves large.",
    ),
    click.option(
        "--auto-reduce",
        "reduce_when_large",
        is_flag=True,
        hidden=True,
    ),
    click.option(
        "--cache/--no-cache",
        default=True,
        help="Reuse the results of a failure table from earlier checks.",
    ),
    click.option(
        "--profile",
        is_flag=True,
        expose_value=False,
        callback=_profile,
        help="Print the CPU time of each handler and property, and the fields that make calls"
        " distinct, to stderr; best with --workers 1.",
    ),
    click.option(
        "--seed", type=int, metavar="N", help="Seed of random walks or a hunt.  [default: 0]"
    ),
    click.option(
        "--walks",
        type=click.IntRange(1),
        metavar="N",
        help=f"Number of walks.  [default: {DEFAULT_WALKS}; unlimited for a hunt]",
    ),
    click.option(
        "--max-states",
        "states",
        type=click.IntRange(1),
        metavar="N",
        help="Stop after N distinct states.",
    ),
    click.option(
        "--depth",
        type=click.IntRange(0),
        metavar="N",
        help="Maximum trace length.  "
        f"[default: unlimited; {WALK_DEPTH} for random walks; a hunt chooses]",
    ),
    click.option(
        "--time-limit",
        "seconds",
        type=SecondsType(),
        help=f"Stop after this time.  [default: unlimited; {HUNT_SECONDS:g} for a hunt]",
    ),
    click.option(
        "--max-memory",
        "memory",
        type=SizeType(),
        help="Stop at this memory use, such as 4G.  [default: 80 % of available memory]",
    ),
]


def search_options[F: Callable[..., Any]](function: F) -> F:
    for option in reversed(_OPTIONS):
        function = option(function)
    return function


def take_request(options: dict[str, Any]) -> tuple[SearchRequest, set[str]]:
    """Take the options of the search out of those of a command. Raises UsageError.

    Also returns the options that the planner cannot see in the request.
    """
    limits = _take(Limits, options)
    given = _take(SearchRequest, options)
    named = {f"--{name}" for name in ("seed", "walks") if name in given | limits}
    named |= {"--workers"} if given.get("workers", 1) != 1 else set()
    if given.get("symmetry") is False:
        named.add("--no-symmetry")
    if given.get("reduce") is False:
        named.add("--no-reduce")
    # The request also has this by default, and then it excludes no other option.
    if given.get("reduce_when_large"):
        named.add("--auto-reduce")
    for name in ("reduce", "reduce_when_large"):
        given[name] = permitted_reductions(named) if given.get(name) else frozenset()
    limits.setdefault("walks", ENDLESS if given["search"] == "hunt" else DEFAULT_WALKS)
    given.setdefault("workers", cores())
    limits.setdefault("memory", resident() + int(obtainable() * SHARE))
    request = SearchRequest(**given, limits=Limits(**limits))
    refuse(named | options_of(request))
    return request, named


def single_search_options() -> list[str]:
    """The given options of the current command that a deep check cannot follow."""
    parameters = click.get_current_context().command.params
    flags = {parameter.name or "": parameter.opts[0] for parameter in parameters}
    return [flags[name] for name in flags if name in _SINGLE_SEARCH_OPTIONS and is_given(name)]


def without_single_search_options(words: Sequence[str]) -> list[str]:
    """The words of the current command without its `single_search_options`."""
    for option in click.get_current_context().command.params:
        if option.name not in _SINGLE_SEARCH_OPTIONS:
            continue
        spellings = (*option.opts, *option.secondary_opts)
        if getattr(option, "is_flag", False):
            words = [word for word in words if word not in spellings]
        else:
            words = without_options(words, spellings)
    return [*words]


def is_given(name: str) -> bool:
    """Whether the user has set this parameter of the current command."""
    source = click.get_current_context().get_parameter_source(name)
    return source is not click.core.ParameterSource.DEFAULT


def _take(record: type[Any], options: dict[str, Any]) -> dict[str, Any]:
    """Pop the options that are fields of `record`, and return those that were given."""
    taken = {field.name: options.pop(field.name, None) for field in attrs.fields(record)}
    return {name: value for name, value in taken.items() if value is not None}
