"""`holds=` is applied literally by every check, and without it nothing is excused."""

import shlex
from itertools import product

import pytest
from attrs import evolve

import splitbrain as sb
from splitbrain.checks.plan import select_properties
from splitbrain.deep.excuses import excusing
from splitbrain.errors import ModelError
from splitbrain.models.bully.model import Bully
from splitbrain.properties import election
from splitbrain.search.checkpoints.code_digest import code_digest
from splitbrain.spec.properties import Observation, Situation
from tests.support.counting import engines, variant
from tests.support.elections import space_of
from tests.support.quorums import ALL, HALF, WITNESS, build_pings, write_pings
from tests.support.undeclared import ConfirmsOnHalf

CRASHES = {"restarts": 0, "partitions": 0, "pauses": 0, "drops": 0, "workers": 1}
DEEP = ["--deep", *(f"--{name}={value}" for name, value in CRASHES.items())]
SMALL = '@tolerates(bounds={"nodes": ()})'
N1, N2, N3, N4 = NODES = sb.ids("n", 4)
SITUATIONS = {
    "healthy": Situation(),
    "crash": Situation(down=frozenset({N1})),
    "pause": Situation(paused=frozenset({N1})),
    "one link": Situation(cut=frozenset({(N1, N2)})),
    "two crashes": Situation(down=frozenset({N1, N2})),
    "even split": Situation(cut=frozenset(product((N1, N2), (N3, N4)))),
}


@pytest.fixture(autouse=True)
def no_walks(monkeypatch):
    """The exhaustive searches decide these models."""
    monkeypatch.setattr("splitbrain.deep.walks.Walks.search", lambda *arguments: None)


def never(views):
    return False


@pytest.mark.parametrize(
    ("holds", "excused"),
    [
        (None, set()),
        ("always", set()),
        ("with-majority", {"two crashes", "even split"}),
        ("with-all-nodes", SITUATIONS.keys() - {"healthy"}),
    ],
)
def test_a_declaration_excuses_exactly_its_outages(holds, excused):
    model = variant(properties=(sb.recoverable(holds=holds)(never),))(nodes=4)
    [prop] = select_properties(model, ())
    seen = {name: Observation((), (), (), world) for name, world in SITUATIONS.items()}
    assert {name for name in seen if prop.excuse and prop.excuse.applies(seen[name])} == excused


@pytest.mark.ci
@engines
@pytest.mark.parametrize("kind", ["at_rest", "recoverable", "eventually_always"])
def test_a_plain_check_applies_the_declaration(tmp_path, command, kind, engine):
    options = ("--crashes", 2, "--engine", engine)
    declared = f'{kind}(holds="with-majority")'
    assert command("check", write_pings(tmp_path / "right", kind=declared), *options) == 0
    assert "only with a majority of n1, n2, n3" in " ".join(command.out.split())
    trace = tmp_path / "run.trace"
    needs_all = write_pings(tmp_path / "all", ALL, kind=declared)
    assert command("check", needs_all, *options, "--out", trace) in (12, 13)
    assert command("replay", trace, "--model", needs_all) == 0


@pytest.mark.ci
def test_a_declared_recoverable_property_applies_during_a_partition(tmp_path):
    declared = build_pings(tmp_path / "declared", ALL, kind='recoverable(holds="with-majority")')
    assert sb.check(declared, partitions=1).verdict == "violated"
    assert sb.check(build_pings(tmp_path, ALL, kind="recoverable"), partitions=1).verdict == "holds"


def test_a_simulation_applies_the_declaration():
    prop = sb.at_rest(holds="with-all-nodes")(never)
    simulation = sb.Simulation(variant()(nodes=1), properties=[prop], crashes=1)
    simulation.crash("n1")
    assert not simulation.violations


def test_a_cluster_that_rests_only_where_it_is_excused_is_not_tested(tmp_path):
    body = "@timeout()\ndef tick(self, s):\n    return Outcome(evolve(s, tries=1 - s.tries))"
    model = build_pings(tmp_path, body, kind='at_rest(holds="with-majority")')
    assert sb.check(evolve(model, nodes=1), crashes=1).verdict == "vacuous"


def test_a_declared_majority_guesses_no_voters(tmp_path):
    kind = 'at_rest(holds="with-majority")'
    with pytest.raises(ModelError, match=r"election\.py:\d+.*voters=\[\.\.\.\].* data, witness"):
        sb.check(build_pings(tmp_path / "guess", WITNESS, kind=kind))
    named = build_pings(tmp_path, WITNESS + ALL, '@tolerates(voters=["data", "witness"])', kind)
    assert sb.check(named, crashes=1).verdict == "violated"


def test_a_declared_majority_drops_no_misspelt_voter(tmp_path):
    above = '@tolerates(voters=["data", "witnes"])'
    model = build_pings(tmp_path, WITNESS + ALL, above, 'at_rest(holds="with-majority")')
    with pytest.raises(ModelError, match=r'election\.py:\d+.*did you mean "witness"'):
        sb.check(model, crashes=1)


def test_an_unknown_declaration_is_an_error():
    with pytest.raises(ModelError, match=r'never: holds is .majority.*"with-majority"'):
        sb.eventually(holds="majority")(never)


@pytest.mark.ci
@pytest.mark.parametrize(
    ("holds", "body", "verdict"),
    [
        (None, "pass", "violated"),
        ("always", "pass", "violated"),
        ("with-majority", "pass", "passed"),
        ("with-majority", ALL, "violated"),
        ("with-all-nodes", ALL, "passed"),
    ],
)
def test_a_deep_check_applies_the_declaration(tmp_path, holds, body, verdict):
    report = sb.deep_check(build_pings(tmp_path, body, SMALL, f"at_rest({holds=})"), **CRASHES)
    assert report.verdict == verdict


def test_a_plain_check_requires_a_shipped_property_always():
    prop = election.leadership_recovers
    assert prop.holds == "with-majority"
    assert select_properties(Bully(), [prop.name]) == (prop,)
    assert evolve(prop, function=never).holds is None


def test_a_deep_check_weakens_only_the_shipped_properties_that_need_a_majority():
    space = space_of("bully")
    names = ["leadership_settles", "no_lasting_split_brain"]
    plan = excusing(space, space.scope({}, {"crashes": 2}), names)
    assert [prop.name for prop in plan.properties] == [f"{names[0]}_with_majority", names[1]]


@pytest.mark.ci
def test_a_checkpoint_does_not_resume_with_another_declaration(tmp_path, command):
    assert code_digest(b'at_rest(holds="always")') == code_digest(b"at_rest()")
    folder = tmp_path / "checkpoint"
    model = write_pings(tmp_path, kind='at_rest(holds="with-all-nodes")')
    command("check", model, "--crashes", 1, "--checkpoint", folder, "--max-states", 3)
    model = write_pings(tmp_path, kind='at_rest(holds="with-majority")')
    assert command("check", model, "--crashes", 1, "--resume", folder) == 2
    assert "with-all-nodes" in command.err


@pytest.mark.ci
@pytest.mark.parametrize("kind", ["at_rest", "recoverable", "infinitely_often"])
def test_an_undeclared_goal_is_required_without_a_majority(tmp_path, command, kind):
    result = command.json("check", write_pings(tmp_path, above=SMALL, kind=kind), *DEEP)
    [finding] = result["findings"]
    assert (result["verdict"], finding["summary"]) == ("violated", "goal fails with 2 crashes")
    assert finding["command"].endswith("--property goal")
    assert command(*shlex.split(finding["command"])[1:]) == result["exit_code"]


@pytest.mark.ci
def test_a_deep_check_fails_where_a_plain_check_of_an_even_split_does():
    options = CRASHES | {"crashes": 0}
    del options["partitions"]
    assert sb.check(ConfirmsOnHalf(), partitions=1).verdict == "violated"
    assert sb.deep_check(ConfirmsOnHalf(), **options).grades["partitions"] == "bug"


@pytest.mark.ci
def test_a_property_that_never_needs_a_majority_gets_no_caveat(tmp_path):
    body = "properties = (at_rest(lambda nodes: len(nodes) == 3),)"
    report = sb.deep_check(build_pings(tmp_path, body, SMALL), **CRASHES)
    assert (report.verdict, report.violations) == ("passed", [])
    assert "majority" not in repr(report)


@pytest.mark.ci
def test_an_exception_without_a_majority_is_an_error(tmp_path):
    body = "properties = (at_rest(lambda nodes, world: 1 / (2 - len(world.down)) > 0),)"
    report = sb.deep_check(build_pings(tmp_path, body, SMALL), **CRASHES)
    assert report.verdict == "error"


@pytest.mark.ci
def test_a_conflict_is_a_violation_although_an_excused_run_is_shorter(tmp_path):
    options = CRASHES | {"crashes": 0, "partitions": 1}
    model = build_pings(tmp_path, HALF + "nodes: int = 4", SMALL, 'at_rest(holds="with-majority")')
    assert sb.deep_check(model, **options).verdict == "violated"


FAILOVER = """\
@at_rest(holds="with-majority")
def one_leads(nodes, world):
    return sum(node.leads for node in nodes if node.id not in world.down) == 1
properties = (one_leads,)
def initial(self, id):
    return Node(id, leads=id.number == 1)
@poll(reply=Election.votes, when=lambda s: False)
def ping(self, s, replies):
    return ()
@upon(Suspect)
def take_over(self, s, peer):
    return Outcome(evolve(s, leads=True)) if (peer.number, s.id.number) == (1, 2) else ()"""


@pytest.mark.ci
@pytest.mark.parametrize(("crashes", "verdict"), [({}, "passed"), ({"crashes": 0}, "vacuous")])
def test_a_model_that_only_reacts_to_faults_passes_by_its_rows(tmp_path, crashes, verdict):
    model = build_pings(tmp_path, FAILOVER, SMALL)
    assert sb.deep_check(model, **CRASHES, **crashes).verdict == verdict


@pytest.mark.ci
def test_rows_do_not_make_up_for_a_goal_that_is_never_reached(tmp_path):
    body = f"{FAILOVER}\nproperties = (one_leads, reachable(lambda nodes: False))"
    assert sb.deep_check(build_pings(tmp_path, body, SMALL), **CRASHES).verdict == "vacuous"


@pytest.mark.parametrize(("nodes", "needed"), [(3, 2), (2, 1)])
def test_only_the_authors_size_makes_a_primary_and_a_backup(tmp_path, nodes, needed):
    body = f"""nodes: int = {nodes}
def processes(self):
    return (*ids("server", self.nodes - 1), Id("witness", 0))"""
    above = '@tolerates(voters=["server", "witness"])'
    space = space_of(write_pings(tmp_path, body, above, "shipped(at_rest)"))
    [prop] = excusing(space, space.scope({"nodes": 2}, {"crashes": 2}), ["goal"]).properties
    assert [group.needed for group in prop.excuse.quorum.groups] == [needed]
