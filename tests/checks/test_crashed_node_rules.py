"""A property does not hold if it depends on what a crashed node shows, and cannot tell the crash."""

from enum import Enum, auto

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain.properties.views.leaders import LeaderView
from tests.support.clock import Clock
from tests.support.counting import engines
from tests.support.jobs import expire_after_first_job
from tests.support.standbys import Node, ShownNode, has_leader, standby

KINDS = [
    sb.at_rest,
    sb.at_rest(holds="with-majority"),
    sb.at_rest(fields=["leads"]),
    sb.recoverable,
    sb.eventually_always,
    sb.infinitely_often,
    sb.leads_to(lambda nodes: True),
]


@pytest.mark.ci
@engines
@pytest.mark.parametrize("kind", KINDS)
def test_a_goal_of_any_kind_needs_a_running_node(engine, kind):
    report = sb.check(standby(kind(has_leader)), engine=engine)
    assert report.verdict == "undetermined"
    assert "add the field `up: bool = True` to Node" in report.report.results[0].reason
    sb.check(standby(kind(has_leader), fails_over=True), engine=engine).assert_holds()


@pytest.mark.ci
def test_a_witness_needs_a_running_node():
    def is_reset(nodes):
        return any(node.leads and not node.is_ready for node in nodes)

    class Ready(type(standby(sb.reachable(is_reset)))):
        def boot(self, id):
            return Node(id, leads=True)

        def initial(self, id):
            return Node(id, is_ready=True)

        @sb.timeout(when=lambda s: s.is_ready)
        def note(self, s):
            return sb.Outcome(evolve(s, leads=True))

    assert sb.check(Ready()).verdict == "undetermined"


def by_unpacking(nodes):
    first, second, third = nodes
    return first.leads or second.leads or third.leads


def by_search(nodes):
    return next(node for node in nodes if node.leads) is not None


def despite_an_exemption(nodes, world):
    return sum(node.id in world.down for node in nodes) > 1 or has_leader(nodes)


def by_counting_followers(nodes):
    return sum(not node.leads for node in nodes) < 3


def if_it_is_there(nodes):
    return all(node.leads for node in nodes if node.id.number == 1)


@pytest.mark.ci
@pytest.mark.parametrize(
    "function",
    [by_unpacking, by_search, despite_an_exemption, by_counting_followers, if_it_is_there],
)
def test_the_form_of_the_goal_hides_nothing(function):
    assert sb.check(standby(sb.at_rest(function))).verdict == "undetermined"


@frozen
class Unmarked:
    leads: bool
    up = True


@pytest.mark.parametrize(
    ("view", "goal"),
    [
        (lambda s: s.leads, any),
        (lambda s: s.id if s.leads else None, lambda nodes: any(n is not None for n in nodes)),
        (lambda s: "primary" if s.leads else "standby", lambda nodes: nodes[0] == "primary"),
        (lambda s: Unmarked(s.leads), lambda nodes: any(n.leads and n.up for n in nodes)),
    ],
)
def test_the_form_of_the_view_hides_nothing(view, goal):
    def is_met(nodes):
        return goal(nodes)

    class Viewed(type(standby(sb.at_rest(is_met)))):
        def view(self, s):
            return view(s)

    report = sb.check(Viewed())
    assert report.verdict == "undetermined"
    assert "the field `up: bool = True`" in report.report.results[0].reason


@frozen
class Elected:
    id: sb.Id
    leads: bool = sb.durable(False)


@pytest.mark.parametrize("function", [has_leader, by_unpacking])
def test_a_durable_office_meets_no_goal_either(function):
    def leads_after_a_crash(nodes, world):
        return bool(world.down) and function(nodes)

    class Durable(sb.Protocol):
        properties = (sb.reachable(leads_after_a_crash),)

        def initial(self, id):
            return Elected(id)

        @sb.timeout(when=lambda s: s.id.number == 1)
        def lead(self, s):
            return sb.Outcome(evolve(s, leads=True))

    assert sb.check(Durable(), crashes={"n1": 1}).verdict == "undetermined"


def skips_the_crashed(nodes, world):
    return nodes[2].is_ready is not None or nodes[2].id in world.down


def last_is_ready(nodes):
    return nodes[2].is_ready


@pytest.mark.ci
def test_a_goal_that_does_not_depend_on_the_crashed_node_holds():
    sb.check(standby(sb.at_rest(skips_the_crashed))).assert_holds()
    sb.check(standby(sb.at_rest(last_is_ready)), crashes={"n1": 1}).assert_holds()
    sb.check(standby(sb.at_rest(by_unpacking), fails_over=True)).assert_holds()


@pytest.mark.ci
def test_an_exempt_outage_needs_no_running_node():
    sb.check(standby(sb.at_rest(holds="with-all-nodes")(has_leader)), restarts=1).assert_holds()


@pytest.mark.ci
def test_the_field_up_decides_it():
    def has_running_leader(nodes):
        return has_leader([node for node in nodes if node.up])

    assert sb.check(standby(sb.at_rest(has_running_leader), node=ShownNode)).verdict == "violated"
    assert sb.check(standby(sb.at_rest(has_leader), node=ShownNode)).verdict == "undetermined"
    sb.check(standby(sb.at_rest(has_leader), node=ShownNode, fails_over=True)).assert_holds()


def explains_with_up(nodes):
    return has_leader(nodes) or f"no leader among {[node.id for node in nodes if node.up]}"


def reads_other_faults(nodes, world):
    return bool(world.cut) or has_leader(nodes)


@pytest.mark.parametrize("goal", [has_leader, explains_with_up, reads_other_faults])
def test_the_field_of_a_standard_view_must_be_read(goal):
    class Standard(type(standby(sb.at_rest(goal)))):
        def view(self, s):
            return LeaderView(id=s.id, leads=s.leads)

    (result,) = sb.check(Standard()).report.results
    assert result.verdict == "undetermined"
    assert "Otherwise test `up` wherever" in result.reason


@frozen
class Server:
    id: sb.Id
    role: object
    has_looked: bool = False
    up: bool = True


def test_the_role_of_one_of_two_nodes_is_not_taken_for_its_disk():
    @sb.at_rest
    def has_primary(nodes):
        return any(node.role == "primary" for node in nodes)

    class Pair(sb.Protocol):
        properties = (has_primary,)

        def initial(self, id):
            return Server(id, "primary" if id.number == 1 else "standby")

        @sb.timeout
        def look(self, s):
            return sb.Outcome(evolve(s, has_looked=True))

    assert sb.check(Pair(nodes=2), crashes=1).verdict == "undetermined"


class Role(Enum):
    PRIMARY = auto()
    BACKUP = auto()


@pytest.mark.parametrize("fails_over", [False, True])
@pytest.mark.parametrize(
    ("office", "other", "is_office"),
    [
        (Role.PRIMARY, Role.BACKUP, lambda role: role is not Role.BACKUP),
        ("active", "standby", lambda role: role == "active"),
        (False, True, lambda is_demoted: not is_demoted),
        (1, 0, lambda tokens: tokens > 0),
    ],
)
def test_a_goal_that_needs_both_places_may_not_need_the_crashed_one(
    office, other, is_office, fails_over
):
    @sb.at_rest
    def has_primary(nodes):
        first, second = nodes
        return is_office(first.role) or is_office(second.role)

    class Pair(sb.Protocol):
        properties = (has_primary,)

        def initial(self, id):
            return Server(id, office if id.number == 1 else other)

        @sb.poll(reply=lambda s: s.id)
        def look(self, s, replies):
            role = office if fails_over and not replies else s.role
            return sb.Outcome(evolve(s, role=role, has_looked=True))

    assert sb.check(Pair(nodes=2), crashes=1).verdict == ("holds" if fails_over else "undetermined")


@frozen
class Stored:
    id: sb.Id
    has_started: bool = sb.durable(False)
    leads: bool = sb.durable(False)
    up: bool = True


@pytest.mark.parametrize(("is_standard", "verdict"), [(False, "holds"), (True, "undetermined")])
def test_a_goal_may_count_a_disk_but_not_the_office_of_a_standard_view(is_standard, verdict):
    class Storing(sb.Protocol):
        properties = (sb.at_rest(has_leader),)

        def initial(self, id):
            return Stored(id, leads=id.number == 1)

        def view(self, s):
            return LeaderView(id=s.id, leads=s.leads) if is_standard else s

        @sb.timeout
        def start(self, s):
            return sb.Outcome(evolve(s, has_started=True))

    assert sb.check(Storing(), crashes=1).verdict == verdict


def test_an_unfinished_second_search_is_no_pass(monkeypatch):
    expire_after_first_job(monkeypatch, Clock(monkeypatch))
    report = sb.check(standby(sb.at_rest(has_leader), fails_over=True), time_limit=30)
    assert report.verdict == "undetermined"


@frozen
class Unfailing(type(standby(sb.at_rest(holds="with-majority")(has_leader)))):
    environment = sb.Environment()


@pytest.mark.ci
def test_a_deep_check_does_not_pass():
    report = sb.deep_check(Unfailing(), partitions=0, pauses=0, drops=0, workers=1)
    assert (report.grades["base"], report.verdict) == ("holds", "undetermined")


def by_index(nodes):
    return any(nodes[node.role.number - 1].role == node.role for node in nodes)


def by_id(nodes):
    leaders = {node.id: node.role for node in nodes}
    return any(leaders[leader] == leader for leader in leaders.values())


@pytest.mark.parametrize("goal", [by_index, by_id])
def test_a_leader_that_is_looked_up_must_be_running(goal):
    class Following(sb.Protocol):
        properties = (sb.at_rest(goal),)

        def initial(self, id):
            return Server(id, role=sb.Id("n", 1))

        @sb.timeout
        def look(self, s):
            return sb.Outcome(evolve(s, has_looked=True))

    assert sb.check(Following(), crashes=1).verdict == "undetermined"
