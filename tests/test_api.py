"""`splitbrain.check`, for programs and tests."""

import pytest

from splitbrain import check
from splitbrain.errors import UsageError
from splitbrain.models.bully.model import Bully


@pytest.mark.ci
def test_a_model_that_holds() -> None:
    report = check(Bully(nodes=2))
    report.assert_holds()
    assert (report.verdict, report.complete, report.traces) == ("holds", True, {})
    assert report.verdicts["election_safety"] == "holds"


def test_a_violation_is_raised_with_its_run() -> None:
    report = check(Bully(quorum="off"), properties=("no_lasting_split_brain",))
    assert report.traces["no_lasting_split_brain"].length == 8
    with pytest.raises(AssertionError, match=r"(?s)no_lasting_split_brain.*partition"):
        report.assert_holds()


def test_one_cut_must_be_given_as_a_tuple():
    with pytest.raises(UsageError, match="'one-way' is not a tuple"):
        check(Bully(), cuts="one-way")


@pytest.mark.ci
def test_go_on_continues_after_the_first_violation() -> None:
    names = ("no_lasting_split_brain", "one_leader")
    first = check(Bully(quorum="off"), properties=names)
    assert list(first.verdicts.values()) == ["undetermined", "violated"]
    both = check(Bully(quorum="off"), properties=names, go_on=True)
    assert list(both.verdicts.values()) == ["violated", "violated"]


@pytest.mark.ci
def test_options_are_those_of_the_command_line() -> None:
    assert check(Bully(), max_states=5).verdict == "undetermined"
    with pytest.raises(UsageError, match='did you mean "crashes"'):
        check(Bully(), crashs=1)
