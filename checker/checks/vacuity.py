"""The reasons why a search that found no violation has still shown nothing."""

from splitbrain.checks.plan import Plan
from splitbrain.search.api import Exploration
from splitbrain.search.monitor import Monitor
from splitbrain.semantics.event_names import handler_label
from splitbrain.semantics.storage import FLUSH
from splitbrain.semantics.system import System
from splitbrain.semantics.world import World
from splitbrain.spec.properties import Property, Situation
from splitbrain.traces.faults import FAULTS

NO_STEP = "no handler of the model ever took a step"
MET_AT_START = (
    "its goal is true in every initial state, which satisfies @eventually. To require the goal at the"
    " end of each run, use @eventually_always; to require it after some event, use @leads_to(cause)"
)
#: The shipped properties that ignore a view without a term, although their precondition does not.
_NEED_TERMS = ("one_leader_per_term", "terms_never_fall")
_NO_TERM = (
    "a leader reports no term, so a property of terms cannot fail: set `term` in the view. Without"
    " terms, check one_leader if two leaders must never overlap"
)


def is_idle(plan: Plan, system: System, exploration: Exploration) -> bool:
    """Whether a complete search has taken no step but those of faults."""
    if plan.request.may_be_idle or not exploration.complete:
        return False
    for handler, name in system.event_names.of_handlers.items():
        is_written = handler is not FLUSH and handler.kind not in system.subject.supplied_faults
        # A restart is a step even if its handler does nothing.
        may_have_acted = system.model_cache.has_acted.get(handler_label(handler), True)
        if handler.kind == "restart" and not may_have_acted:
            continue
        if is_written and exploration.counts.coverage.get(name):
            return False
    return True


def why_infallible(system: System, prop: Property) -> str:
    """Why a shipped property cannot fail on the views of this model, or ""."""
    needs_terms = prop.is_shipped and prop.name in _NEED_TERMS
    return _NO_TERM if needs_terms and _lacks_terms(system) else ""


def _lacks_terms(system: System) -> bool:
    """Whether the search has seen a leader, but no term."""
    views = system.model_cache.views_seen()
    has_term = any(getattr(view, "term", None) is not None for view in views)
    return not has_term and any(getattr(view, "leads", False) for view in views)


def is_met_at_start(system: System, monitor: Monitor, prop: Property) -> bool:
    """Whether an `@eventually` goal is true in every initial state, so that no run can violate it."""
    if prop.kind != "eventually":
        return False
    return all(monitor.value(prop, state) is True for state in system.initial_states())


def why_exempt(plan: Plan, system: System, exploration: Exploration, prop: Property) -> str:
    """Why a property is required in no run with some fault of the scope, or ""."""
    if not (prop.excuse or prop.healed):
        return ""
    environment = system.environment
    coverage = exploration.counts.coverage

    def is_exempt(world: Situation) -> bool:
        return bool((prop.healed and world.cut) or (prop.excuse and prop.excuse.may_apply(world)))

    start = World(environment.budget)
    stays_cut = coverage.get("cut") and not coverage.get("heal")
    if stays_cut and all(is_exempt(Situation(cut=pairs)) for pairs in system.cuts(start)):
        return f"it applies after a partition heals, and none does with --heal {environment.heal}"
    if not plan.request.requires_each_fault:
        return ""
    ids = system.model_cache.ids
    returning = {id for id, _ in start.allowed_faults("restarts", ids) if coverage.get("restart")}
    taken = [each for each in FAULTS if each.step and coverage.get(each.step)]
    for fault in (each for each in taken if each.effect == "crashes"):
        for id, _ in start.allowed_faults(fault.budget, ids):
            # A node whose disk has failed counts as down.
            if id not in returning and is_exempt(Situation(down=frozenset([id]))):
                fix = "it never does" if environment.budget.restarts else "add --restarts 1"
                return f"every run with {fault.words} of {id} is exempt until that node restarts: {fix}"
    return ""
