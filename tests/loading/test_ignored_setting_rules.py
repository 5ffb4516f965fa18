"""An attribute without effect is named, and refused only if it can have no other purpose."""

import os
import re
import sys
import warnings
from textwrap import indent
from types import ModuleType

import attrs
import pytest

import splitbrain as sb
from splitbrain.errors import ModelError
from splitbrain.loading.ignored_settings import ignored_settings
from splitbrain.properties.objects import KeyValue
from tests.support.counting import Counting

SOURCE = """
from typing import ClassVar
from attrs import evolve, frozen
from splitbrain import *

@frozen
class Node:
    id: Id
    requests: int = 0

@invariant()
def idle(nodes):
    return not any(node.requests for node in nodes)

class Base:
    pass

{outside}

@frozen
class Own(Base, Protocol):
    properties = (idle,)
{body}

    def initial(self, id):
        return Node(id)

    @timeout()
    def ask(self, s):
        return Outcome(evolve(s, requests=1))
"""


@pytest.fixture
def file(tmp_path):
    return tmp_path / "own.py"


@pytest.fixture
def model(file, monkeypatch):
    def build(body, outside="", *, has_source=True):
        source = SOURCE.format(body=indent(body, "    "), outside=outside)
        module = ModuleType("own_settings")
        if has_source:
            file.write_text(source)
            module.__file__ = str(file)
        monkeypatch.setitem(sys.modules, module.__name__, module)
        exec(compile(source, str(file), "exec"), vars(module))
        return module.Own()

    return build


def test_every_field_of_the_fault_model_is_recognised(model):
    names = {*attrs.fields_dict(sb.Environment), *attrs.fields_dict(sb.Budget)}
    own = model("\n".join(f"{name} = 1" for name in names))
    assert {setting.name for setting in ignored_settings(type(own))} == names


@pytest.mark.parametrize(
    ("body", "outside"),
    [
        ("crashes: ClassVar[int] = 1", ""),
        ("links = 'lossy'", "OTHER = Environment(links='reliable')"),
        ("budget = budget", "budget = Budget(crashes=1)"),
        ("faults = Budget(crashes=1)", ""),
        ("env = Environment(network='fifo')", ""),
        ("drops = 1\ndef f(self, s): return s.drops", "class Local:\n    drops: int"),
        ("", "class Base:\n    crashes = 1"),
        ("crashes = 1", "class Other:\n    def f(self): return self.crashes"),
        ("network = 'fifo'\ndef f(self, environment): return environment.network", ""),
    ],
)
def test_an_unused_setting_is_refused(model, body, outside):
    with pytest.raises(ModelError, match=r"own.py:\d+: .* write `environment = Environment"):
        sb.check(model(body, outside))


@pytest.mark.ci
@pytest.mark.parametrize(
    "body",
    [
        "budget = 100",
        "storage = 'rocksdb'",
        "network = '10.0.0.0/8'",
        "network = 'tcp'",
        "timing = 'sync'",
        "partitions = ('a',)",
        "partitions = {(0, 1): 2}",
        "drops = 1\nenvironment = Environment(network='set')",
    ],
)
def test_a_value_that_no_fault_model_has_only_gets_a_warning(model, body, capsys):
    assert sb.check(model(body)).verdict == "violated"
    remark = capsys.readouterr().err
    assert "does not set the fault model" in remark
    assert "Environment(" not in remark


@pytest.mark.ci
@pytest.mark.parametrize(
    "other",
    [
        "def mode(env): return env.crash_mode",
        "def mode(options): return getattr(options, 'crash_mode')",
        "class Options:\n    crash_mode: str\ndef mode(options): return options.crash_mode",
    ],
)
def test_a_namesake_does_not_hide_a_setting(model, other, capsys):
    sb.Simulation(model("crash_mode = 'abrupt'", other))
    assert "Own.crash_mode does not set the fault model" in capsys.readouterr().err


@pytest.mark.ci
@pytest.mark.parametrize(
    ("body", "wanted"),
    [
        ("network = 'fifo'", sb.Environment(network="fifo")),
        ("crashes = {'n1': 1}", sb.Environment(budget=sb.Budget(crashes={"n1": 1}))),
        ("drops = UNLIMITED", sb.Environment(budget=sb.Budget(drops=sb.UNLIMITED))),
        ("crashes = True", sb.Environment(budget=sb.Budget(crashes=1))),
        ("cuts = ['star']", sb.Environment(cuts=("star",))),
        (
            "drops = 1\nenvironment = Environment(network='fifo', budget=Budget(pauses={'n': 1}))",
            sb.Environment(network="fifo", budget=sb.Budget(drops=1, pauses={"n": 1})),
        ),
    ],
)
def test_the_advice_gives_the_wanted_environment(model, body, wanted):
    with pytest.raises(ModelError) as error:
        sb.Simulation(model(body, has_source=False))
    advice = re.search("`(.*)`", str(error.value))[1]
    assert model(advice).world() == wanted


def test_the_advice_names_the_method_that_would_hide_the_attribute(model):
    own = model("crashes = 1\ndef world(self): return Environment(network='fifo')")
    advice = "return `Environment(network='fifo', budget=Budget(crashes=1))` from world()"
    with pytest.raises(ModelError, match=re.escape(advice)):
        sb.Simulation(own)


@pytest.mark.parametrize("has_source", [True, False])
@pytest.mark.parametrize(
    ("body", "outside"),
    [
        ("requests = 1\n@property\ndef most(self): return self.requests", ""),
        ("drops = 1\n@timeout(when=lambda m, s: m.drops > 1)\ndef f(self, s): return ()", ""),
        ("drops: int = 1", "def helper(model): return model.drops"),
        ("drops = 1", "@invariant()\ndef few(nodes): return Own.drops < 2"),
        ("drops = 1\ndef f(self): return getattr(self, 'drops')", ""),
        ("env = Environment(network='fifo')\ndef world(self): return self.env", ""),
        ("@timeout()\ndef heal(self, s): return ()", ""),
        ("partitions = 12", "def owner(topic, key): return key % topic.partitions"),
        ("_version = 2", ""),
    ],
)
def test_an_attribute_in_use_is_accepted(model, body, outside, has_source):
    assert not [*ignored_settings(type(model(body, outside, has_source=has_source)))]


def test_the_class_body_and_an_imported_helper_can_read_an_attribute(model, monkeypatch):
    helpers = ModuleType("own_helpers")
    exec("def most(model): return model.drops", vars(helpers))
    monkeypatch.setitem(sys.modules, helpers.__name__, helpers)
    own = model("drops = 1\ncrashes = 1\n_quorum = crashes + 1", "from own_helpers import most")
    assert not [*ignored_settings(type(own))]


@pytest.mark.ci
@pytest.mark.parametrize(
    ("body", "world"),
    [
        ("crashes: int = 1", {}),
        ("requests = 1", {}),
        ("partitions = 12", {}),
        ("storage = 'write-back'", {}),
        ("crashes = 1", {"crashes": 1}),
        ("network = 'fifo'\nenvironment = Environment(network='fifo')", {"network": "bag"}),
        ("environment = Environment()\nordered = Environment(network='fifo')", {}),
    ],
)
def test_a_check_that_may_be_as_intended_runs_with_a_warning(model, capsys, body, world):
    sb.Simulation(model(body), **world)
    assert re.match(r"warning: .* does not set the fault model", capsys.readouterr().err)


@pytest.mark.ci
@pytest.mark.parametrize(
    "body",
    ["MAX_CRASHES = 1", "fifo = True", "message_loss = 0.1", "num_nodes: int = 5", "peers = None"],
)
def test_any_attribute_that_nothing_reads_is_named_once(model, capsys, body):
    own = model(body)
    sb.Simulation(own)
    sb.Simulation(own)
    name = re.match(r"\w+", body)[0]
    assert capsys.readouterr().err.count(f"Own.{name} has no effect") == 1


@pytest.mark.ci
def test_a_test_that_passes_shows_the_remark(model):
    fine = "@invariant()\ndef fine(nodes): return all(node.requests < 2 for node in nodes)"
    with warnings.catch_warnings(action="ignore"):
        own = model("properties = (fine,)\npartitions = 12", f"{fine}\nidle = 1 is 1")
    with warnings.catch_warnings(record=True, action="always") as shown:
        sb.check(own).assert_holds()
    (remark,) = shown
    assert "Own.partitions does not set" in str(remark.message)


def test_a_library_may_read_its_own_attributes(model, monkeypatch):
    library = ModuleType("own_library")
    library.__file__ = os.path.join(os.sep, "site-packages", "own_library.py")
    exec("class Base:\n    retries = 3\n    backoff = 1", vars(library))
    monkeypatch.setitem(sys.modules, library.__name__, library)
    own = model("retries = 5", "from own_library import Base")
    assert not [*ignored_settings(type(own))]


class Store(sb.Implementation):
    clients = KeyValue()
    #: A driver may read it.
    batch: int = 2
    message_loss = True

    @sb.request()
    def put(self, operation):
        pass


@pytest.mark.ci
def test_the_declarations_of_an_adapter_are_not_named():
    assert [each.name for each in ignored_settings(type(Store.model()))] == ["message_loss"]


LOSSY = "environment = Environment(budget=Budget(drops=1))"
FIFO = "def world(self): return Environment(network='fifo')"


@pytest.mark.parametrize("has_source", [True, False])
@pytest.mark.parametrize(
    ("body", "parent", "is_hidden"),
    [
        (f"{LOSSY}\n{FIFO}", "pass", True),
        (LOSSY, FIFO, True),
        (f"{LOSSY}\ndef world(self): return super().world()", FIFO, True),
        (FIFO, LOSSY, False),
        (f"{LOSSY}\ndef world(self): return evolve(self.environment, heal='never')", FIFO, False),
        (f"{LOSSY}\ndef world(self): return evolve(super().world(), heal='never')", "pass", False),
    ],
)
def test_an_environment_that_world_hides_is_named(
    model, capsys, body, parent, is_hidden, has_source
):
    sb.Simulation(model(body, f"class Base:\n    {parent}", has_source=has_source))
    assert ("world() does not read it" in capsys.readouterr().err) == is_hidden


@pytest.mark.ci
def test_a_helper_of_world_can_read_the_environment(model, capsys):
    helper = "def ordered(model): return evolve(model.environment, network='fifo')"
    sb.Simulation(model(f"{LOSSY}\ndef world(self): return ordered(self)", helper))
    assert not capsys.readouterr().err


def test_an_environment_cannot_replace_the_method_world(model):
    with pytest.raises(ModelError, match="write `environment = "):
        model("world = Environment()")


@pytest.mark.ci
def test_check_and_lint_object_but_a_stored_trace_replays(model, file, command):
    trace = str(file.with_suffix(".trace"))
    model("")
    assert command("check", str(file), "--crashes=0", "--out", trace) == 12
    model("network = 'fifo'")
    assert command("check", str(file)) == 75
    assert command("lint", str(file)) == 1
    assert "Own.network does not set" in command.out
    assert command("replay", trace, "--model", str(file)) == 0


@pytest.mark.parametrize("option", ["when", "limit"])
def test_a_guard_on_a_message_names_the_form_that_works(option):
    with pytest.raises(ModelError, match=rf"no {option}=.*`return \(\)`"):
        sb.upon(int, **{option: lambda s: True})


def test_the_environment_of_a_late_mixin_is_named(capsys):
    class Faulty:
        environment = sb.Environment(budget=sb.Budget(crashes=1))

    class Mixed(Counting, Faulty):
        pass

    sb.Simulation(Mixed())
    assert "list Faulty first" in capsys.readouterr().err


@pytest.mark.ci
def test_the_checker_reads_the_spread_of_epochs():
    @attrs.frozen
    class Shifted(Counting):
        spread: int = sb.epoch_spread(1)

    assert list(ignored_settings(Shifted)) == []
