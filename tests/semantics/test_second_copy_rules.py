"""A set network repeats a message only where a real sender or transport would."""

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain.traces.render import render
from tests.support.counting import engines

CLIENT, WORKER, BYSTANDER = sb.ids("n", 3)
REBOOT = {"crashes": {"n2": 1}, "restarts": 1}


@frozen
class Job: ...


@frozen
class Ack: ...


@frozen
class Node:
    id: sb.Id
    is_acknowledged: bool = sb.durable(False)
    is_queued: bool = False
    is_done: bool = sb.durable(False)


@sb.at_rest(holds="with-all-nodes")
def job_is_done(nodes):
    return nodes[1].is_done or not nodes[0].is_acknowledged


@sb.tolerates("crash-recovery", bounds={"nodes": ()})
@frozen
class Queue(sb.Protocol):
    nodes: int = 2
    acknowledges_early: bool = True
    environment = sb.Environment(network="set", links="reliable")
    properties = (job_is_done,)

    def initial(self, id):
        return Node(id)

    @sb.timeout(when=lambda s: s.id == CLIENT and not s.is_acknowledged)
    def send(self, s):
        return sb.Outcome(s, [sb.Send(WORKER, Job())])

    @sb.upon(Job)
    def take(self, s, msg):
        replies = [sb.Send(CLIENT, Ack())] if self.acknowledges_early or s.is_done else []
        return sb.Outcome(evolve(s, is_queued=not s.is_done), replies)

    @sb.upon(Ack)
    def stop(self, s, msg):
        return sb.Outcome(evolve(s, is_acknowledged=True))

    @sb.timeout(when=lambda s: s.is_queued)
    def work(self, s):
        return sb.Outcome(evolve(s, is_queued=False, is_done=True))


@pytest.mark.ci
@engines
@pytest.mark.parametrize(
    "scope", [REBOOT, REBOOT | {"crash_mode": "abrupt"}, {"rollouts": 1}], ids=str
)
def test_reliable_links_do_not_resend_what_has_arrived(engine, scope):
    assert sb.check(Queue(), engine=engine, **scope).verdict == "violated"
    assert sb.check(Queue(acknowledges_early=False), engine=engine, **scope).verdict == "holds"


@pytest.mark.parametrize("scope", [REBOOT, {"rollouts": 1}], ids=str)
@pytest.mark.parametrize("suffix", [".trace", ".json"])
def test_that_run_replays(command, tmp_path, suffix, scope):
    path = tmp_path / f"run{suffix}"
    render(sb.check(Queue(), **scope).traces["job_is_done"], path)
    assert command("replay", path, "--model", f"{__file__}:Queue") == 0


@pytest.mark.release
@pytest.mark.parametrize(("is_early", "verdict"), [(True, "violated"), (False, "passed")])
def test_a_deep_check_finds_that_run(is_early, verdict):
    model = Queue(acknowledges_early=is_early)
    assert sb.deep_check(model, partitions=0, pauses=0, workers=1).verdict == verdict


@frozen
class Ball:
    side: bool


@frozen
class Player:
    id: sb.Id
    side: bool = False


@sb.eventually_always(holds="always")
def game_ends(nodes, world):
    return BYSTANDER not in world.down or not nodes[1].side


@frozen
class Rally(sb.Protocol):
    """The live first node's two messages flip the second forever."""

    environment = sb.Environment(network="set", budget=sb.Budget(crashes={"n3": 1}))
    properties = (game_ends,)

    def initial(self, id):
        return Player(id)

    @sb.timeout(when=lambda s: s.id == CLIENT and not s.side)
    def serve(self, s):
        balls = [sb.Send(WORKER, Ball(side)) for side in (False, True)]
        return sb.Outcome(evolve(s, side=True), balls)

    @sb.upon(Ball)
    def hit(self, s, msg):
        return sb.Outcome(evolve(s, side=msg.side))


@pytest.mark.ci
@engines
@pytest.mark.parametrize("crash_mode", ["auto", "abrupt"])
def test_a_cycle_of_live_deliveries_beside_a_dead_node_is_fair(engine, crash_mode):
    report = sb.check(Rally(), engine=engine, crash_mode=crash_mode)
    assert report.traces["game_ends"].trap.loop is not None
    assert report.report.plan.environment.crash_mode == crash_mode
