import pytest
from attrs import evolve

from splitbrain import Id, check, ids
from splitbrain.models.components.clock import Clock
from splitbrain.models.patroni.model import DCS, Dcs, Node, Patroni, Status

N1, N2, N3 = ids("n", 3)
MODEL = Patroni()
SYNC = Patroni(synchronous_mode=True)
STRICT = evolve(SYNC, synchronous_mode_strict=True)
EXPIRED = Clock(Id("clock", 0))
VALID = EXPIRED.set_ttl(DCS, "leader", 20)
DUE = VALID.start(N1, "cycle", 0)
KEYS = Dcs(DCS, N1)
WAL = ((N1, 1),)
PRIMARY = Node(N1, "primary")
REPLICA = Node(N2, upstream=N1)
STREAMING = Status(True, (), N1)
OLD = {"adjusts_timeouts": False}


def after(outcome, name):
    return dict(outcome.others).get(name)


def test_a_cycle_renews_the_key_the_position_and_the_watchdog():
    outcome = MODEL.run_cycle(evolve(PRIMARY, wal=WAL), DUE, KEYS)
    assert after(outcome, "dcs").optime == 1 and after(outcome, "clock").ttl(DCS, "leader") == 30
    assert after(outcome, "clock").timers == {(N1, "cycle", 10), (N1, "watchdog", 25)}


def test_each_of_the_two_calls_is_retried_and_the_next_cycle_starts_at_once():
    s = PRIMARY
    for dcs, cycle in ((None, "loading"), (KEYS, "loaded"), (None, "updating")):
        s = MODEL.run_cycle(s, DUE, dcs).state
        assert s.cycle == cycle
    assert s.elapsed == 20 and after(MODEL.run_cycle(s, DUE, KEYS), "clock").is_due(N1, "cycle")


def test_a_call_that_overruns_fails_even_if_the_dcs_is_back():
    updating = evolve(PRIMARY, cycle="updating")
    assert MODEL.overrun(updating, DUE, KEYS) == MODEL.overrun(updating, VALID, None) == ()
    outcome = MODEL.overrun(updating, DUE, None)
    assert after(outcome, "clock").timers == {(N1, "cycle", 5)}
    assert MODEL.handle_dcs_error(updating, {}, DUE, KEYS) == ()
    assert MODEL.handle_dcs_error(outcome.state, {}, DUE, KEYS).state.role == "demoting"


def test_a_cancelled_commit_is_acknowledged_without_the_standby():
    s = evolve(PRIMARY, wal=WAL, commits=1, synchronous_standby_names=N2)
    outcomes = evolve(SYNC, cancel_commits=True).write(s)
    assert [outcome.state.acknowledged for outcome in outcomes] == [set(), {(N1, 2)}]


@pytest.mark.ci
@pytest.mark.parametrize(
    ("setting", "caveat"),
    [
        ("synchronous_mode=true", "cancel_commits"),
        ("maximum_lag_on_failover=33554432", "write_size"),
    ],
)
def test_a_verdict_states_its_caveats(setting, caveat, command):
    assert command("check", "patroni", "--nodes", "2", "--partitions", "0", "--set", setting) == 0
    assert caveat in command.out


def test_a_primary_demotes_if_another_node_has_taken_the_key():
    assert MODEL.run_cycle(PRIMARY, DUE, Dcs(DCS, N2)).state.role == "demoting"


@pytest.mark.parametrize(
    ("failsafe", "replies", "role"),
    [
        (True, {N2: STREAMING, N3: STREAMING}, "primary"),
        (True, {N2: STREAMING}, "demoting"),
        (True, {N2: STREAMING, N3: Status(False, (), None)}, "demoting"),
        (False, {N2: STREAMING, N3: STREAMING}, "demoting"),
    ],
)
def test_failsafe_mode_needs_every_other_node(failsafe, replies, role):
    s = evolve(PRIMARY, cycle="loading")
    outcome = Patroni(failsafe_mode=failsafe).handle_dcs_error(s, replies, DUE, None)
    assert outcome.state.role == role
    assert after(outcome, "clock").ttl(N2, "failsafe") == 30 * failsafe


@pytest.mark.parametrize(
    ("model", "replies", "clock", "dcs", "wins"),
    [
        (MODEL, {N3: STREAMING}, EXPIRED, KEYS, True),
        (MODEL, {}, VALID, KEYS, False),
        (MODEL, {}, VALID, Dcs(DCS, N2), True),
        (MODEL, {}, EXPIRED.set_ttl(N2, "failsafe", 1), KEYS, False),
        (MODEL, {N1: Status(False, (), None)}, EXPIRED, KEYS, False),
        (MODEL, {N3: Status(True, WAL, N1)}, EXPIRED, KEYS, False),
        (MODEL, {}, EXPIRED, Dcs(DCS, N1, optime=1), True),
        (MODEL, {}, EXPIRED, Dcs(DCS, N1, optime=2), False),
        (SYNC, {}, EXPIRED, Dcs(DCS, N1, sync_standby=N3), False),
        (SYNC, {N1: Status(True, WAL, None)}, EXPIRED, Dcs(DCS, N1, sync_standby=N2), True),
    ],
)
def test_the_leader_race(model, replies, clock, dcs, wins):
    assert bool(model.leader_race(REPLICA, replies, clock, dcs)) == wins


@pytest.mark.parametrize(
    ("names", "at_once", "after_streaming"),
    [(None, True, True), (N2, False, True), ("*", False, True), (N3, False, False)],
)
def test_a_commit_waits_for_the_named_standby(names, at_once, after_streaming):
    s = SYNC.write(evolve(PRIMARY, synchronous_standby_names=names)).state
    outcome = SYNC.stream(REPLICA, s)
    assert outcome.state.wal == WAL and bool(s.acknowledged) == at_once
    assert bool(after(outcome, "source").acknowledged) == after_streaming


def test_only_a_primary_rewinds_a_diverged_node():
    diverged = evolve(REPLICA, wal=((N2, 1),))
    assert MODEL.stream(diverged, Node(N1, wal=WAL)) == ()
    assert MODEL.stream(diverged, evolve(PRIMARY, wal=WAL)).state.wal == WAL


def test_a_standby_is_withdrawn_replaced_and_published_in_that_order():
    s = evolve(PRIMARY, wal=WAL, synchronous_standby_names=N2)
    outcome = SYNC.process_sync_replication(s, {N3: STREAMING}, Dcs(DCS, N1, sync_standby=N2))
    assert (outcome.state, after(outcome, "dcs")) == (s, KEYS)
    (outcome,) = SYNC.process_sync_replication(s, {N3: STREAMING}, KEYS)
    assert outcome.state.synchronous_standby_names == N3 and not outcome.others
    assert SYNC.process_sync_replication(outcome.state, {N3: STREAMING}, KEYS) == ()
    outcome = SYNC.process_sync_replication(outcome.state, {N3: Status(True, WAL, N1)}, KEYS)
    assert after(outcome, "dcs").sync_standby == N3


def test_a_diverged_node_is_no_standby_although_its_position_is_equal():
    s = evolve(PRIMARY, wal=WAL, synchronous_standby_names=N2)
    outcome = SYNC.process_sync_replication(s, {N2: Status(True, ((N2, 1),), N1)}, KEYS)
    assert outcome.state.synchronous_standby_names is None and not outcome.others


@pytest.mark.parametrize(("model", "acknowledged"), [(SYNC, set(WAL)), (STRICT, set())])
def test_waiting_commits_return_without_a_standby_unless_strict(model, acknowledged):
    s = evolve(PRIMARY, wal=WAL, synchronous_standby_names=N2)
    assert model.process_sync_replication(s, {}, KEYS).state.acknowledged == acknowledged


def test_a_full_primary_fails_over_only_to_a_healthy_replica():
    s, model = MODEL.fill_disk(PRIMARY).state, Patroni(primary_start_timeout=0)
    assert not model.view(s).takes_writes
    assert MODEL.recover(s, {N2: STREAMING}, VALID, KEYS) == ()
    assert model.recover(s, {N2: STREAMING}, VALID, Dcs(DCS, N1, optime=2)) == ()
    assert not after(model.recover(s, {N2: STREAMING}, VALID, KEYS), "clock").ttls


@pytest.mark.parametrize(
    "settings",
    [
        {"ttl": 29},
        {"ttl": 19, "loop_wait": 1, "retry_timeout": 3},
        {"retry_timeout": 2},
        {"watchdog_mode": "required", "safety_margin": 21},
    ],
)
def test_settings_that_patroni_does_not_run_with_are_rejected(settings):
    with pytest.raises(ValueError, match="loop_wait"):
        Patroni(**settings)


@pytest.mark.release
@pytest.mark.parametrize(
    ("settings", "partitions", "parameter", "longest"),
    [
        ({"watchdog_mode": "off"}, 1, "stop_time", 5),
        ({"watchdog_mode": "off", "dcs_overrun": 0}, 1, "stop_time", 10),
        ({"watchdog_mode": "off", "ttl": 35}, 2, "stop_time", 0),
        ({"watchdog_mode": "off", "ttl": 45, "loop_wait": 7}, 2, "stop_time", 13),
        ({"watchdog_mode": "off", "ttl": 18, "loop_wait": 2, **OLD}, 1, "stop_time", 1),
        ({"patroni_can_die": True}, 0, "keepalive_delay", 5),
        ({"patroni_can_die": True, "safety_margin": 8}, 0, "keepalive_delay", 8),
        ({"patroni_can_die": True}, 0, "safety_margin", 20),
    ],
)
def test_the_search_finds_the_longest_safe_duration(settings, partitions, parameter, longest):
    faults = {"crashes": 0, "requests": 0, "partitions": partitions}
    models = (Patroni(nodes=2, **settings, **{parameter: longest + more}) for more in (0, 1))
    verdicts = [check(model, properties=["one_primary"], **faults).verdict for model in models]
    assert verdicts == ["holds", "violated"]


@pytest.mark.ci
def test_failsafe_mode_has_limits_with_two_partitions():
    faults = {"partitions": 2, "restarts": 1, "requests": 0}
    traces = check(Patroni(nodes=2, failsafe_mode=True), go_on=True, **faults).traces
    assert traces["a_working_leader_is_not_deposed"].steps[-1].action.name == "watchdog_reset"
    assert "restart" in [step.action.kind for step in traces["one_primary"].steps[1:]]


@pytest.mark.ci
def test_a_node_with_a_lost_disk_does_not_lose_a_synchronous_commit():
    check(evolve(STRICT, nodes=2), restarts=1, lost_disks=1, partitions=0).assert_holds()


@pytest.mark.release
@pytest.mark.parametrize("model", [MODEL, evolve(SYNC, nodes=4)])
def test_the_replicas_are_symmetric(model):
    plain = check(model, reduce=False, partitions=0)
    reduced = check(model, symmetry=True, reduce=False, partitions=0)
    assert reduced.verdict == "holds" and reduced.distinct < plain.distinct
