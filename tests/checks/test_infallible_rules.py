"""A property that cannot fail as it is written gets no pass, and its correct form gets a verdict."""

import pytest
from attrs import evolve, frozen

from splitbrain import Id, Outcome, Protocol, check, timeout
from splitbrain.errors import ModelError
from splitbrain.loading.registry import find
from splitbrain.properties import election
from splitbrain.properties.views.leaders import LeaderView
from tests.support.claims import line_with, write_model


def result_of(path, **options):
    (result,) = check(find(str(path)).protocol(), engine="reference", **options).report.results
    return result


@pytest.mark.ci
@pytest.mark.parametrize(
    "condition",
    [
        "all(n.role == Role.FOLLOWER or Role.CANDIDATE for n in nodes)",
        "all(n.phase == Phase.IDLE or Phase.BUSY for n in nodes)",
        "all(n.term == 1 or 2 for n in nodes)",
        "all(n.term == 1 or -1 or n.vote is None for n in nodes)",
        "all(n.label and n.term == 1 or LAST_TERM for n in nodes)",
        "len([n for n in nodes if n.label if n.term == 1 or 2]) == 2",
        "all(n.is_modest() for n in nodes)",
    ],
)
def test_a_comparison_or_a_true_constant_is_an_error(tmp_path, condition):
    path = write_model(tmp_path, condition)
    line = line_with(path, "or Role.CANDIDATE" if "is_modest" in condition else condition)
    with pytest.raises(ModelError, match=f"{line}: .* always true.* write a whole comparison"):
        result_of(path)


@pytest.mark.parametrize(
    "condition",
    [
        "all((n.vote or 0) != 5 for n in nodes)",
        "all((n.term or LAST_TERM) > 0 for n in nodes)",
        "all((n.vote or Role.LEADER) != Role.CANDIDATE for n in nodes)",
        "all(n.term > 0 or 0 for n in nodes)",
        "all(n.term == 1 or IS_LENIENT for n in nodes)",
        "all(n.term > 0 or LAST_TERM for n in nodes for LAST_TERM in [n.vote])",
        "all(n.term > 0 for n in nodes) or Problem.TOO_HIGH",
    ],
)
def test_a_default_a_switch_a_variable_and_an_explanation_hold(tmp_path, condition):
    assert result_of(write_model(tmp_path, condition)).verdict == "holds"


@pytest.mark.ci
@pytest.mark.parametrize(
    "condition",
    [
        'not any(n.id == "n2" and n.term > 1 for n in nodes)',
        'all(n.vote not in ("n1", "n2") for n in nodes)',
    ],
)
def test_an_id_that_is_compared_with_its_name_is_an_error(tmp_path, condition):
    path = write_model(tmp_path, condition)
    with pytest.raises(ModelError, match=rf"{line_with(path, condition)}: .* compare str\(id\)"):
        result_of(path)


@pytest.mark.parametrize(
    ("condition", "verdict"),
    [
        ('all(n.label == "n1" for n in nodes)', "holds"),
        ('all(str(n.id) != "n2" or n.term == 1 for n in nodes)', "violated"),
    ],
)
def test_text_may_be_compared_with_a_name(tmp_path, condition, verdict):
    assert result_of(write_model(tmp_path, condition)).verdict == verdict


@pytest.mark.ci
def test_a_view_may_have_its_id_as_text(tmp_path):
    view = "def view(self, s): return evolve(s, id=str(s.id))"
    path = write_model(tmp_path, 'any(n.id == "n2" for n in nodes)', members=view)
    assert result_of(path).verdict == "holds"


@pytest.mark.ci
@pytest.mark.parametrize(
    ("decorator", "term", "verdict"),
    [
        ("eventually", 1, "vacuous"),
        ("eventually", 3, "holds"),
        ("eventually_always", 1, "violated"),
    ],
)
def test_a_goal_that_is_met_at_the_start_is_vacuous(tmp_path, decorator, term, verdict):
    path = write_model(tmp_path, f"all(n.term == {term} for n in nodes)", decorator=decorator)
    assert result_of(path).verdict == verdict


@pytest.mark.ci
def test_a_hunt_does_not_pass_such_a_constant(tmp_path, command):
    path = write_model(tmp_path, "all(n.term == 1 or 2 for n in nodes)")
    assert command("check", path, "--search=hunt", "--ci", "--workers=1", "--walks=5") == 75
    assert "`2` is always true" in command.err


@frozen
class Claimant:
    id: Id
    leads: bool = False


@pytest.mark.parametrize(
    ("term", "verdicts"), [(None, ["vacuous", "vacuous"]), (1, ["violated", "holds"])]
)
def test_a_property_of_terms_needs_a_term(term, verdicts):
    class Claims(Protocol):
        properties = (election.one_leader_per_term, election.terms_never_fall)

        def initial(self, id):
            return Claimant(id)

        @timeout(when=lambda s: not s.leads)
        def claim(self, s):
            return Outcome(evolve(s, leads=True))

        def view(self, s):
            return LeaderView(id=s.id, leads=s.leads, term=term)

    assert [*check(Claims(), engine="reference", go_on=True).verdicts.values()] == verdicts
