"""A model whose crashed leader still seems to lead."""

from attrs import evolve, frozen

import splitbrain as sb


@frozen
class Node:
    id: sb.Id
    leads: bool = False
    is_ready: bool = False


@frozen
class ShownNode(Node):
    up: bool = True


def has_leader(nodes):
    return any(node.leads for node in nodes)


def standby(prop, *, fails_over=False, node=Node):
    """n1 leads from the start, and so again in the state to which a crash resets it."""

    @frozen
    class Standby(sb.Protocol):
        environment = sb.Environment(budget=sb.Budget(crashes=1))
        properties = (prop,)

        def initial(self, id):
            return node(id, leads=id.number == 1)

        @sb.poll(reply=lambda s: s.leads)
        def look(self, s, replies):
            leads = s.leads or (fails_over and not any(replies.values()))
            return sb.Outcome(evolve(s, leads=leads, is_ready=True))

    return Standby()
