"""Short disturbances of an election, whose harm the next successful election would often repair."""

from splitbrain.search.hunt.plans import ops
from splitbrain.search.hunt.plans.builder import PlanBuilder
from splitbrain.search.hunt.plans.ops import Until
from splitbrain.search.hunt.view_fields import last_entry, leads


def upset(plan: PlanBuilder) -> None:
    """Add a random one."""
    add = plan.random.choice((split_vote, elect_stale_node, reboot_leaders, reboot_quorum))
    add(plan)


def split_vote(plan: PlanBuilder) -> None:
    """Several nodes time out before any of their messages arrives."""
    group = _draw_group(plan)
    candidates = plan.random.choice((group, group[:2]))
    plan.hold_all()
    plan.add(ops.fire_all(plan.roles.elections, candidates))
    plan.exchange(group, Until("leads", candidates))
    # The winner's first message may depose a second one.
    plan.add(ops.look())
    plan.exchange(group, Until("leads", candidates[1:]))
    plan.add(ops.look())


def elect_stale_node(plan: PlanBuilder) -> None:
    """The node with the oldest log campaigns, perhaps among voters that have just restarted."""
    views = plan.views()
    candidate = min(_shuffled(plan), key=lambda node: last_entry(views[node]))
    others = [node for node in _shuffled(plan) if node != candidate]
    voters = others[: plan.roles.table.quorum_size - 1]
    if plan.random.choice((True, False)):
        for node in voters:
            plan.reboot(node)
    plan.elect(candidate, [candidate, *voters])


def reboot_leaders(plan: PlanBuilder) -> None:
    """Every leader restarts."""
    for node, view in enumerate(plan.views()):
        if leads(view):
            plan.reboot(node)


def reboot_quorum(plan: PlanBuilder) -> None:
    """A majority restarts, or the whole cluster."""
    for node in _draw_group(plan):
        plan.reboot(node)


def _draw_group(plan: PlanBuilder) -> list[int]:
    size = plan.random.choice((plan.roles.table.quorum_size, len(plan.nodes)))
    return _shuffled(plan)[:size]


def _shuffled(plan: PlanBuilder) -> list[int]:
    return plan.random.sample(plan.nodes, len(plan.nodes))
