"""A model on a set network whose goals may need the second copy of a message."""

from attrs import evolve, frozen

import splitbrain as sb

N1, N2 = sb.ids("n", 2)


@frozen
class Job:
    pass


@frozen
class Node:
    id: sb.Id
    up: bool = True
    has_sent: bool = sb.durable(False)
    has_job: bool = False
    saved_job: bool = sb.durable(False)


def is_served(nodes, world):
    return N2 in world.down or not nodes[0].has_sent or nodes[1].has_job or nodes[1].saved_job


@sb.at_rest()
def ends_served(nodes, world):
    return is_served(nodes, world)


@sb.recoverable()
def can_be_served(nodes, world):
    return is_served(nodes, world)


@sb.infinitely_often()
def gets_served(nodes, world):
    return is_served(nodes, world)


@sb.invariant()
def the_job_stays_in_the_set(nodes, messages):
    return bool(messages) == nodes[0].has_sent


@sb.at_rest()
def ends_with_the_job_in_the_set(nodes, messages):
    return bool(messages) == nodes[0].has_sent


GOALS = ["ends_served", "can_be_served", "gets_served"]


@frozen
class Handover(sb.Protocol):
    nodes: int = 2
    saves_job: bool = False

    environment = sb.Environment(network="set", budget=sb.Budget(crashes=2, restarts=1))
    properties = (
        ends_served,
        can_be_served,
        gets_served,
        the_job_stays_in_the_set,
        ends_with_the_job_in_the_set,
    )

    def initial(self, id):
        return Node(id)

    @sb.timeout(when=lambda s: s.id == N1 and not s.has_sent)
    def hand_over(self, s):
        return sb.Outcome(evolve(s, has_sent=True), [sb.Send(N2, Job())])

    @sb.upon(Job)
    def job(self, s, msg):
        return sb.Outcome(evolve(s, has_job=True, saved_job=self.saves_job))
