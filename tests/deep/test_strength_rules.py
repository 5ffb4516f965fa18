"""A stronger claim finds what a weaker one finds, and a row holds only if it could have failed."""

import shlex

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain.checks.grades import Grade
from splitbrain.deep.rows import DeepRow, Shortfall
from splitbrain.deep.space import TrialScope
from splitbrain.deep.trials import Trial, TrialResult
from splitbrain.deep.workers import TrialRunner
from tests.support.counting import engines
from tests.support.quorums import ALL, HALF, build_pings, write_pings
from tests.support.streams import Stream

CRASHES = {"restarts": 0, "partitions": 0, "pauses": 0, "drops": 0, "workers": 1}
SMALL = '@tolerates(bounds={"nodes": ()})'
#: The arguments of `@tolerates`, from the weakest claim to the strongest, for five nodes.
CLAIMS = [
    (["crash-stop"], 1),
    (["crash-stop"], "minority"),
    (["crash-stop"], 3),
    (["crash-stop"], "all-but-one"),
    (["crash-stop"], None),
    (["crash-recovery"], None),
    ([], None),
]


@pytest.fixture(autouse=True)
def no_walks(monkeypatch):
    """A lucky walk must not make up for a search that is missing."""
    monkeypatch.setattr("splitbrain.deep.walks.Walks.search", lambda *arguments: None)
    monkeypatch.setattr("splitbrain.deep.episodes.Episodes.search_widely", lambda *arguments: None)


@frozen
class Node:
    id: sb.Id
    has_begun: bool = False


@frozen
class Fragile(sb.Protocol):
    #: It fails once this many of five nodes are down.
    fatal: int = 2

    def promises(self):
        @sb.invariant
        def survives(nodes, world):
            return len(nodes) < 5 or len(world.down) < self.fatal

        return (survives,)

    def initial(self, id):
        return Node(id)

    @sb.timeout(when=lambda s: s.id.number == 1)
    def begin(self, s):
        return sb.Outcome(evolve(s, has_begun=True))


def claiming(parent, faults, most, sizes=(5,), **body):
    claim = sb.tolerates(*faults, max_crashes=most, bounds={"nodes": sizes})
    return claim(type("Claiming", (parent,), {"__module__": __name__, **body}))


# -- ordered claims ---------------------------------------------------------------------------------


@pytest.mark.release
@pytest.mark.parametrize(("fatal", "nodes"), [(3, 3), (2, 3), (4, 3), (4, 5), (3, 5)])
def test_a_stronger_claim_fails_wherever_a_weaker_one_does(fatal, nodes):
    models = [claiming(Fragile, *claim)(nodes=nodes, fatal=fatal) for claim in CLAIMS]
    verdicts = [sb.deep_check(model, **CRASHES).verdict for model in models]
    assert verdicts == ["passed"] * (fatal - 1) + ["violated"] * (len(CLAIMS) - fatal + 1)


@pytest.mark.ci
@pytest.mark.parametrize("most", [None, "all-but-one"])
def test_a_search_that_is_cut_off_is_followed_by_those_of_weaker_claims(monkeypatch, most):
    run = TrialRunner.run

    def cut_off(runner, trial, upcoming=()):
        has_too_many = dict(trial.scope.rules).get("crashes", 0) > 3
        return TrialResult(states=9) if has_too_many else run(runner, trial)

    monkeypatch.setattr(TrialRunner, "run", cut_off)
    model = claiming(Fragile, ["crash-stop"], most)(nodes=5, fatal=3)
    assert sb.deep_check(model, **CRASHES).verdict == "violated"


@frozen
class Restarted(Node):
    restarts: int = sb.durable(0)


@frozen
class Wrapping(sb.Protocol):
    """Its number of restarts must stay below three."""

    nodes: int = 2
    properties = (sb.invariant(lambda nodes: all(node.restarts < 3 for node in nodes)),)

    def initial(self, id):
        return Restarted(id)

    @sb.upon(sb.Restart)
    def count(self, s):
        return sb.Outcome(evolve(s, restarts=s.restarts + 1))


@pytest.mark.ci
@pytest.mark.parametrize(("most", "verdict"), [(2, "passed"), (3, "violated"), (None, "violated")])
def test_processes_that_restart_crash_more_often_than_there_are_processes(most, verdict):
    model = claiming(Wrapping, ["crash-recovery"], most, ())
    assert sb.deep_check(model(), partitions=0, pauses=0, drops=0, workers=1).verdict == verdict


@pytest.mark.ci
def test_the_report_counts_the_claimed_crashes_for_a_whole_run():
    report = sb.deep_check(claiming(Fragile, ["crash-stop"], "minority", ())(), **CRASHES)
    assert "at most 1 crash in a whole run" in repr(report)
    assert "@assumes" in repr(report)


# -- a declared majority ----------------------------------------------------------------------------


@pytest.mark.ci
@engines
@pytest.mark.parametrize("kind", ["at_rest", "recoverable", "eventually_always"])
def test_an_even_split_excuses_no_leader_but_not_two(tmp_path, kind, engine):
    declared = f'{kind}(holds="with-majority")'
    for body, verdict in (("pass", "holds"), (HALF, "violated")):
        model = evolve(build_pings(tmp_path / verdict, body, kind=declared), nodes=4)
        assert sb.check(model, partitions=1, engine=engine).verdict == verdict


LOWEST_LEADS = """\
@KIND
def lowest_leads(nodes):
    return [node.id for node in nodes if node.leads] == [min(node.id for node in nodes)]

properties = (lowest_leads,)
""".replace("KIND", 'at_rest(holds="with-majority")')


@pytest.mark.ci
@pytest.mark.parametrize(("body", "verdict"), [("", "holds"), (HALF, "violated")])
def test_two_leaders_conflict_although_only_one_node_may_lead(tmp_path, body, verdict):
    model = evolve(build_pings(tmp_path, LOWEST_LEADS + body), nodes=2)
    assert sb.check(model, partitions=1).verdict == verdict


@frozen
class Following(sb.Protocol):
    """Each node follows the lowest one that it reaches. Wrongly, half of the nodes suffice."""

    nodes: int = 4

    def initial(self, id):
        return Follower(id)

    @sb.poll(reply=lambda s: True)
    def look(self, s, replies):
        has_quorum = 2 * (1 + len(replies)) >= self.nodes
        return sb.Outcome(Follower(s.id, min([s.id, *replies]) if has_quorum else None))


@frozen
class Follower:
    id: sb.Id
    leader: sb.Id | None = None


SAME_LEADER = """\
from attrs import frozen
from splitbrain import at_rest
from tests.deep.test_strength_rules import Following

@at_rest(holds="with-majority")
def same_leader(nodes, world):
    # EXEMPTION
    return len({node.leader for node in nodes}) == 1 and nodes[0].leader is not None

@frozen
class Model(Following):
    properties = (same_leader,)
"""
EXEMPTION = """\
    voters = [each.id for each in nodes]
    nodes = [
        each for each in nodes if world.reaches_majority(each.id, voters) or each.leader is not None
    ] or nodes
"""


@pytest.mark.ci
def test_an_exempt_minority_leaves_two_leaders_in_an_even_split(tmp_path, command):
    before = tmp_path / "before.py"
    before.write_text(SAME_LEADER)
    assert command("check", f"{before}:Model", "--partitions", 1) == 12
    # A report prints no such lines for a property that relates nodes, but the manual shows them.
    assert "begin it with" not in command.out
    after = tmp_path / "after.py"
    after.write_text(SAME_LEADER.replace("    # EXEMPTION\n", EXEMPTION))
    assert command("check", f"{after}:Model", "--partitions", 1, "--nodes", 3) == 0
    assert command("check", f"{after}:Model", "--partitions", 1) == 12


def test_a_plain_check_advises_no_exemption_for_a_split_brain(tmp_path, command):
    model = write_pings(tmp_path, "def is_quorum(self, count):\n    return True")
    assert command("check", model, "--partitions", 1) == 12
    assert "goal fails while the network is partitioned." in " ".join(command.out.split())
    assert "holds=" not in command.out


# -- rows that test nothing -------------------------------------------------------------------------


@pytest.mark.ci
def test_a_row_whose_faults_excuse_every_property_is_vacuous(tmp_path):
    model = build_pings(tmp_path, ALL, SMALL, 'at_rest(holds="with-all-nodes")')
    grades = sb.deep_check(model, partitions=0, pauses=0, drops=0, workers=1).grades
    # It is required again after the restart.
    assert (grades["crashes"], grades["restarts"]) == (Grade.VACUOUS, Grade.HOLDS)


@pytest.mark.ci
def test_the_claimed_crashes_are_vacuous_if_the_last_one_takes_the_majority(tmp_path):
    above = '@tolerates(max_crashes=2, bounds={"nodes": ()})'
    model = build_pings(tmp_path, "pass", above, 'at_rest(holds="with-majority")')
    grades = sb.deep_check(model, **CRASHES).grades
    assert (grades["crashes"], grades["max_crashes"]) == (Grade.HOLDS, Grade.VACUOUS)


@pytest.mark.ci
def test_a_row_names_the_property_that_it_never_required(tmp_path, command):
    body = "properties = (goal, invariant(lambda nodes: len(nodes) == 3))"
    model = write_pings(tmp_path, body, SMALL, 'at_rest(holds="with-all-nodes")')
    options = [f"--{name}={value}" for name, value in CRASHES.items()]
    rows = command.json("check", model, "--deep", *options)["rows"]
    [row] = [each for each in rows if each["name"] == "crashes"]
    assert (row["grade"], row["detail"]) == ("holds", "1 crash; never required: goal")


@pytest.mark.parametrize(("is_only_a_pair", "grade"), [(True, Grade.SAMPLED), (False, Grade.HOLDS)])
def test_a_row_of_faults_needs_more_than_two_nodes(is_only_a_pair, grade):
    row = DeepRow("crashes", "crash", "crashes")
    shortfall = Shortfall(missing_nodes=1, is_only_a_pair=is_only_a_pair)
    trial = Trial(TrialScope(), ("a",), work=1)
    row.add(trial, TrialResult(states=9, is_complete=True), {"a"}, {"a"}, shortfall)
    assert row.grade is grade


@pytest.mark.ci
def test_only_the_rows_of_faults_are_sampled_if_three_nodes_are_too_many(monkeypatch):
    run = TrialRunner.run

    def cut_off(runner, trial, upcoming=()):
        is_pair = ("nodes", 2) in trial.scope.parameters
        return run(runner, trial) if is_pair else TrialResult(states=9)

    monkeypatch.setattr(TrialRunner, "run", cut_off)
    grades = sb.deep_check(claiming(Fragile, [], None, (2,))(), **CRASHES).grades
    assert (grades["crashes"], grades["nodes=2"]) == (Grade.SAMPLED, Grade.HOLDS)


@pytest.mark.ci
def test_a_row_is_not_vacuous_only_because_it_lacks_the_models_own_faults():
    prop = sb.invariant(about=lambda nodes, world: bool(world.down))(lambda nodes: len(nodes) == 3)
    own = {
        "environment": sb.Environment(budget=sb.Budget(crashes=1)),
        "promises": lambda _: (prop,),
    }
    model = claiming(Fragile, [], None, (), **own)
    grades = sb.deep_check(model(), restarts=0, partitions=0, workers=1).grades
    assert grades["pauses"] is Grade.HOLDS


@pytest.mark.ci
def test_a_row_that_tests_nothing_even_with_the_models_own_faults_is_vacuous():
    def is_tested(nodes, world):
        return len(nodes) == 3 and bool(world.down)

    prop = sb.invariant(about=is_tested)(lambda nodes: len(nodes) > 1)
    own = {
        "environment": sb.Environment(budget=sb.Budget(crashes=1)),
        "promises": lambda _: (prop,),
    }
    model = claiming(Fragile, [], None, (2,), **own)
    grades = sb.deep_check(model(), **CRASHES).grades
    assert (grades["base"], grades["nodes=2"]) == (Grade.HOLDS, Grade.VACUOUS)


# -- what a declaration rules out -------------------------------------------------------------------


@sb.at_rest(holds="always")
def none_or_both(nodes, world):
    receiver = nodes[1]
    return len(receiver.numbers) != 1 or receiver.id in world.down or bool(world.cut)


@pytest.mark.ci
@pytest.mark.parametrize(("rule", "word"), [("links", "reliable"), ("crash_mode", "clean")])
def test_a_declared_rule_keeps_its_run_as_a_limit(rule, word):
    environment = sb.Environment(**{rule: word})
    model = claiming(
        Stream, [], None, (), environment=environment, promises=lambda _: (none_or_both,)
    )
    scope = {"pauses": 0, "drops": 0, "duplicates": 0, "restarts": 0, "workers": 1}
    scope |= {"crashes": 0} if rule == "links" else {"partitions": 0}
    report = sb.deep_check(model(), **scope)
    assert (report.verdict, report.grades["declarations"]) == ("passed", Grade.LIMIT)
    assert f'The model declares {rule}="{word}".' in [each.limit for each in report.violations]


@pytest.mark.ci
def test_a_need_for_all_nodes_keeps_its_run_as_a_limit(tmp_path, command):
    model = write_pings(tmp_path, ALL, SMALL, 'at_rest(holds="with-all-nodes")')
    options = [f"--{name}={value}" for name, value in CRASHES.items()]
    [finding] = command.json("check", model, "--deep", *options)["findings"]
    assert "with-all-nodes" in finding["limit"]
    assert command(*shlex.split(finding["command"])[1:]) == 12
