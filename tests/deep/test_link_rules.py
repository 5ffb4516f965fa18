"""In a deep check, crashes and partitions lose messages, unless the links are declared reliable."""

import re
import shlex

import pytest

from splitbrain import Environment, deep_check, invariant
from splitbrain.checks.grades import Grade
from tests.support import streams
from tests.support.streams import Reconnecting, Restless, Stream

#: Options that leave only the rows about crashes and partitions.
OUTAGES = {
    "pauses": 0, "drops": 0, "duplicates": 0, "lost_disks": 0, "suspicions": 0,
    "storage": "write-through", "workers": 1,
}  # fmt: skip


@pytest.mark.ci
def test_a_sender_without_retries_fails_unless_its_links_are_reliable():
    report = deep_check(Stream(), **OUTAGES)
    assert report.grades["crashes"] is Grade.HOLDS
    assert report.grades["restarts"] is report.grades["partitions"] is Grade.BUG
    with pytest.raises(AssertionError, match=r'loses a message.*"Lost messages"'):
        report.assert_passes()

    class Declared(Stream):
        environment = Environment(links="reliable")

    deep_check(Declared(), **OUTAGES).assert_passes()


@pytest.mark.ci
def test_the_faults_of_the_base_scope_lose_messages_too():
    report = deep_check(Stream(), crashes=1, restarts=1, partitions=0, **OUTAGES)
    assert (report.grades["base"], report.grades["lossy_links"]) == (Grade.HOLDS, Grade.BUG)


@pytest.mark.ci
def test_a_model_that_prevents_the_losses_does_not_pass():
    with pytest.raises(AssertionError, match=r"undetermined: .* lossy links were not checked"):
        deep_check(Restless(), crashes=0, **OUTAGES).assert_passes()


@pytest.mark.ci
@pytest.mark.parametrize(
    ("rules", "grade"), [({"network": "fifo"}, Grade.HOLDS), ({"detector": "none"}, Grade.BUG)]
)
def test_a_loss_is_reported_to_the_model_unless_it_rules_a_detector_out(rules, grade):
    class Declared(Reconnecting):
        environment = Environment(**rules)

    assert deep_check(Declared(), crashes=0, **OUTAGES).grades["partitions"] is grade


@pytest.mark.ci
@pytest.mark.parametrize("links", ["lossy", "reliable"])
def test_declared_links_keep_the_implied_failure_detector(links):
    @invariant()
    def nobody_suspects(nodes):
        return not any(node.suspects for node in nodes)

    class Declared(Reconnecting):
        environment = Environment(links=links)
        properties = (nobody_suspects,)

    report = deep_check(Declared(), properties=[nobody_suspects], partitions=0, **OUTAGES)
    assert report.grades["crashes"] is Grade.BUG


@pytest.mark.release
def test_the_report_names_the_loss_and_a_command_that_repeats_it(command):
    options = "--deep", "--crashes=0", "--drops=0", "--workers=1"
    assert command("check", f"{streams.__file__}:Stream", *options) == 12
    assert "fails with a partition on lossy links" in command.out
    assert "The failing run loses a message." in command.out
    assert "links=" not in command.out
    (printed,) = re.findall("^  splitbrain (.*)", command.out, re.MULTILINE)
    assert command(*shlex.split(printed)) == 12
    assert "lost in the outage" in command.out
