"""A message is named only if its running receiver refuses it forever."""

import json
import re

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain.checks.check import check
from splitbrain.checks.diagnosis import stuck_messages
from splitbrain.checks.diagnosis.stuck_messages import stuck_message
from splitbrain.checks.plan import Plan, change_environment
from splitbrain.checks.wording.summary import remarks
from splitbrain.errors import ModelError
from splitbrain.loading.registry import Model
from splitbrain.properties.messages import can_drain
from tests.support import lock_server
from tests.support.lock_server import SERVER, Unreleased, with_property


def released(s):
    return sb.Outcome(evolve(s, holder=None))


@frozen
class Beating(Unreleased):
    @sb.timeout(when=lambda s: s.id == SERVER)
    def beat(self, s):
        return sb.Outcome(evolve(s, beat=not s.beat))


@frozen
class Expiring(Unreleased):
    @sb.timeout()
    def release(self, s):
        return released(s)


@frozen
class Limited(Unreleased):
    @sb.timeout(limit=lambda s: False)
    def release(self, s):
        return released(s)


@frozen
class Bounded(Expiring):
    @sb.bound()
    def one_asks(self, views):
        return sum(view.has_asked for view in views) <= 1


@frozen
class KeepsDeadLetters(Expiring):
    @sb.bound()
    def few_messages(self, views, messages):
        return len(messages) < 5


@frozen
class OnRequest(Unreleased):
    @sb.request()
    def release(self, s):
        return released(s)


@frozen
class HolderReleases(Unreleased):
    @sb.meet()
    def release(self, s, server):
        return sb.Outcome(s, server=released(server)) if server.holder == s.id else ()


def report_of(model, **scope):
    environment = change_environment(None, scope)
    plan = Plan(Model("test", model), model(), environment, model.properties)
    return check(plan.searched(engine="reference"))


@pytest.mark.release
@pytest.mark.parametrize(
    "option", ["--engine=reference", "--engine=table", "--reduce", "--network=fifo"]
)
def test_every_search_names_the_message_and_passes(command, option):
    assert command("check", lock_server.__file__, "--crashes=0", "--json", option) == 0
    expected = {"message_class": "Acquire", "receiver": "n1", "down": [], "comes_to_rest": True}
    assert json.loads(command.out)["stuck_message"] == expected


@pytest.mark.parametrize("model", [Unreleased, Beating])
def test_the_printed_property_fails_until_the_model_is_fixed(model):
    text = "\n".join(remarks(report_of(model)))
    expression, import_line = re.search(r"add `(.*?)` .*\n(.*)", text).groups()
    names = {**vars(lock_server)}
    exec(import_line, names)
    prop = eval(expression, names)
    assert report_of(with_property(model, prop)).verdict == "violated"
    assert report_of(with_property(Expiring, prop), crashes=1, partitions=1).verdict == "holds"


@pytest.mark.parametrize(
    ("model", "scope"),
    [
        (Expiring, {"crashes": 2, "restarts": 1}),
        (Expiring, {"partitions": 1, "heal": "never"}),
        (HolderReleases, {"pauses": 1}),
        (HolderReleases, {"crashes": {"n2": 1}, "restarts": 1}),
        (Limited, {}),
        (Bounded, {}),
        (KeepsDeadLetters, {"crashes": 1}),
        (OnRequest, {"requests": 0}),
        (Unreleased, {"network": "set"}),
    ],
)
def test_a_message_that_waits_for_another_reason_is_not_named(model, scope):
    report = report_of(model, **scope)
    assert report.verdict == "holds"
    # Outside its bounds, the search does not ask the handler.
    report.system.model_cache.has_refused = True
    assert stuck_message(report) is None


def test_a_name_that_no_message_could_match_is_refused():
    with pytest.raises(ModelError, match="takes the class"):
        can_drain("Aquire")


def test_a_crash_is_named_only_if_it_is_needed():
    assert stuck_message(report_of(HolderReleases, crashes={"n2": 1})).down == ["n2"]
    assert stuck_message(report_of(Unreleased, crashes={"n2": 1})).down == []


def test_the_search_is_limited(monkeypatch):
    monkeypatch.setattr(stuck_messages, "MAX_TRANSITIONS", 3)
    assert stuck_message(report_of(Unreleased)) is None
