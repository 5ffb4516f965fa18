"""Finds the processes that a model treats alike, although it has no `symmetric()`."""

from collections.abc import Generator
from math import factorial, prod

from splitbrain.checks.diagnosis.walks import STYLE_COUNT, monitored_walks
from splitbrain.checks.plan import Plan
from splitbrain.errors import ModelError, UnsoundError
from splitbrain.search.monitor import Monitor
from splitbrain.search.symmetry import Symmetry
from splitbrain.semantics.system import System
from splitbrain.spec.protocol import Protocol
from splitbrain.spec.values import Id
from splitbrain.traces.scope import listed

_WALK_COUNT = 2 * STYLE_COUNT


def find_likeness(plan: Plan) -> Generator[None, None, str]:
    """Return what the model should declare, or "". Yields after each short piece of work."""
    is_declared = type(plan.protocol).symmetric is not Protocol.symmetric
    if is_declared or all(prop.is_liveness for prop in plan.properties):
        return ""
    system = plan.system()
    monitor = Monitor(system, plan.properties, system.folds)
    yield from monitored_walks(system, monitor, _WALK_COUNT)
    groups = {}
    for source, role in _roles(system).items():
        # The first or the last process is often special, as the first leader is.
        for suffix, group in (("", role), ("[1:]", role[1:]), ("[:-1]", role[:-1])):
            yield
            if _are_alike(system, monitor, group):
                groups[source + suffix] = group
                break
    if not groups:
        return ""
    names = ", and also ".join(listed([*map(str, group)]) for group in groups.values())
    factor = prod(factorial(len(group)) for group in groups.values())
    return (
        f"the model has treated {names} alike so far. For up to {factor:,} times fewer states, declare"
        f" this, which the check then verifies: def symmetric(self): return ({', '.join(groups)},)"
    )


def _roles(system: System) -> dict[str, tuple[Id, ...]]:
    """The processes of each kind, by the Python expression that lists them."""
    ids = tuple(system.protocol.processes())
    kinds = dict.fromkeys(id.kind for id in ids)
    if len(kinds) == 1:
        return {"self.processes()": ids}
    roles = {}
    for kind in kinds:
        source = f"tuple(p for p in self.processes() if p.kind == {kind!r})"
        roles[source] = tuple(id for id in ids if id.kind == kind)
    return roles


def _are_alike(system: System, monitor: Monitor, group: tuple[Id, ...]) -> bool:
    try:
        symmetry = Symmetry(system, proposed=(group,))
        symmetry.verify(monitor, exhaustive=False)
    except (ModelError, UnsoundError):
        return False
    return symmetry.groups == (group,)
