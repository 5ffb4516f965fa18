"""itf-py, the Python library of the format's authors, reads our ITF files."""

import json

import pytest

from splitbrain.traces.formats.itf import dump, load, read
from splitbrain.traces.plain import NOTHING, plain
from tests.support.places import ROOT
from tests.support.traces_samples import SAMPLES, Run

itf_py = pytest.importorskip("itf_py")

RELEASED = sorted(
    path
    for path in (ROOT / "tests/compatibility/releases").rglob("*.json")
    if path.read_bytes().startswith(b'{\n  "#meta"')
)


def first_state(trace):
    text = dump(trace)
    assert load(text) == trace
    return itf_py.trace_from_json(json.loads(text)).states[0].values


@pytest.mark.parametrize("name", SAMPLES)
def test_a_sample_is_read(name):
    trace = SAMPLES[name]()
    assert tuple(first_state(trace)["processes"]) == trace.lanes


@pytest.mark.release
@pytest.mark.parametrize("path", RELEASED, ids=lambda path: "/".join(path.parts[-3:]))
def test_a_released_file_is_read_once_it_is_written_again(path):
    trace = read(path)
    assert tuple(first_state(trace)["processes"]) == trace.lanes


@pytest.mark.parametrize(
    ("fields", "written"),
    [
        ({"budget.crashes": 1}, {"budget_crashes": 1}),
        ({"from": 1, "from_": 2}, {"from__": 1, "from_": 2}),
        ({"_cache": 1, "__cache": 2}, {"cache": 1, "cache_": 2}),
        ({"1st": 1, "on disk": 2, "": 3}, {"field_1st": 1, "on_disk": 2, "field_": 3}),
        ({"tag": "a b", "value": 1}, {"tag_": "a b", "value": 1}),
        ({"_tag": "a b", "value": 1}, {"tag_": "a b", "value": 1}),
        ({"größe": 1}, {"größe": 1}),
    ],
)
def test_any_field_name_is_read(fields, written):
    process = first_state(Run("n1", x={"#set": [fields]}).trace())["processes"]["n1"]
    assert [record._asdict() for record in process.x] == [written]


def test_none_is_a_variant():
    process = first_state(Run("n1", x=dict(NOTHING)).trace())["processes"]["n1"]
    assert type(process.x).__name__ == "Nothing"


@pytest.mark.parametrize("wrap", [lambda x: (x,), lambda x: frozenset([x]), lambda x: {1: x}])
def test_the_deep_part_of_a_value_is_a_text(wrap):
    value = "innermost"
    for _ in range(60):
        value = wrap(value)
    text = dump(Run("n1", x=plain(value)).trace())
    shown = repr(itf_py.trace_from_json(json.loads(text)).states[0].values)
    assert "Nested(value=" in shown and "innermost" in shown
    assert dump(load(text)) == text
