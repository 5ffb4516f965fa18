"""An attribute that looks like a part of the fault model is never ignored silently."""

import re
import sys
from textwrap import indent
from types import ModuleType

import attrs
import pytest

import splitbrain as sb
from splitbrain.errors import ModelError
from splitbrain.loading.ignored_settings import ignored_settings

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
        ("network = 'tcp'", ""),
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


@pytest.mark.parametrize(
    "body", ["budget = 100", "storage = 'rocksdb'", "network = '10.0.0.0/8'", "partitions = ('a',)"]
)
def test_a_value_that_no_fault_model_has_only_gets_a_warning(model, body, capsys):
    assert sb.check(model(body)).verdict == "violated"
    assert "does not set the fault model" in capsys.readouterr().err


def test_a_parameter_named_links_can_be_swept(model, file, command):
    model("links: int = 2")
    assert command("sweep", file, "--over", "links=1,2") == 0


@pytest.mark.parametrize(
    ("body", "wanted"),
    [
        ("network = 'fifo'", sb.Environment(network="fifo")),
        ("crashes = {'n1': 1}", sb.Environment(budget=sb.Budget(crashes={"n1": 1}))),
        ("drops = UNLIMITED", sb.Environment(budget=sb.Budget(drops=sb.UNLIMITED))),
    ],
)
def test_the_advice_gives_the_wanted_environment(model, body, wanted):
    with pytest.raises(ModelError) as error:
        sb.Simulation(model(body, has_source=False))
    advice = re.search("`(.*)`", str(error.value))[1]
    assert model(advice).world() == wanted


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
    ],
)
def test_an_attribute_in_use_is_accepted(model, body, outside, has_source):
    assert not [*ignored_settings(type(model(body, outside, has_source=has_source)))]


def test_the_class_body_and_an_imported_helper_can_read_an_attribute(model, monkeypatch):
    helpers = ModuleType("own_helpers")
    exec("def most(model): return model.drops", vars(helpers))
    monkeypatch.setitem(sys.modules, helpers.__name__, helpers)
    own = model("drops = 1\ncrashes = 1\nquorum = crashes + 1", "from own_helpers import most")
    assert not [*ignored_settings(type(own))]


@pytest.mark.parametrize(
    ("body", "world"),
    [
        ("crashes: int = 1", {}),
        ("requests = 1", {}),
        ("crashes = 1", {"crashes": 1}),
        ("network = 'fifo'\nenvironment = Environment(network='fifo')", {"network": "bag"}),
        ("environment = Environment()\nordered = Environment(network='fifo')", {}),
    ],
)
def test_a_check_that_may_be_as_intended_runs_with_a_warning(model, capsys, body, world):
    sb.Simulation(model(body), **world)
    assert re.match(r"warning: .* does not set the fault model", capsys.readouterr().err)


@pytest.mark.parametrize(
    ("body", "wanted"),
    [
        ("MAX_CRASHES = 1", sb.Environment(budget=sb.Budget(crashes=1))),
        ("partition = True", sb.Environment(budget=sb.Budget(partitions=1))),
        ("fifo = True", sb.Environment(network="fifo")),
        ("lossy_links = True", sb.Environment(links="lossy")),
    ],
)
def test_a_similar_name_gets_a_warning_with_the_right_form(model, capsys, body, wanted):
    sb.Simulation(model(body, has_source=False))
    advice = re.search("`(.*)`", capsys.readouterr().err)[1]
    assert model(advice).world() == wanted


def test_a_topology_is_no_setting(model):
    own = model("links = ((1, 2),)\nnetwork = {1: [2]}\ncuts = ('star',)")
    assert [setting.name for setting in ignored_settings(type(own))] == ["cuts"]


def test_an_environment_cannot_replace_the_method_world(model):
    with pytest.raises(ModelError, match="write `environment = "):
        model("world = Environment()")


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
