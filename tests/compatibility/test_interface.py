"""Every released flag, name and signature still exists."""

from functools import cache
from importlib import import_module
from operator import attrgetter

import pytest

from splitbrain.checks import catalogue, registry
from tests.compatibility.frozen import recorded
from tests.compatibility.interface import flags, parameters

INTERFACES = {
    release: recorded(release, "interface.json")
    for release in (
        "9680424",
        "7604aed",
        "0b7b5c48",
        "eba818e2",
        "8ef3e11b",
        "894fc0d9",
        "b48d6fca",
        "8e0d6be5",
        "1785a50b",
        "a75c0728",
    )
}


def entries(section):
    return [(release, name) for release in INTERFACES for name in INTERFACES[release][section]]


@pytest.mark.parametrize("release", INTERFACES)
def test_flags(release):
    current = flags()
    for command, names in INTERFACES[release]["flags"].items():
        assert set(names) <= set(current[command]), command


@cache
def model_and_rows(name):
    model = registry.find(name)
    return model, catalogue.read(model).rows


@cache
def variant_of(model, name):
    return model.variant(name)


@pytest.mark.parametrize(("release", "name"), entries("models"))
def test_names_in_a_model(release, name):
    model, rows = model_and_rows(name)
    old = INTERFACES[release]["models"][name]
    assert all(model.knob(knob) for knob in old["knobs"])
    assert all(variant_of(model, variant) for variant in old["variants"])
    assert set(old["properties"]) <= {prop.name for prop in model.protocol.properties}
    assert set(old["rows"]) <= {name for row in rows for name in (row.name, *row.ids)}


def accepts_old_calls(old, new):
    """Whether every call that matched the `old` parameters binds to the `new` ones in the same way."""

    def positional(names):
        return [name.rstrip("=") for name in names if name[0] != "*"]

    def required(names):
        return {name.lstrip("*") for name in names if name[-1] != "="}

    return (
        positional(new)[: len(positional(old))] == positional(old)
        and {name.strip("*=") for name in old} <= {name.strip("*=") for name in new}
        and required(new) <= required(old)
    )


@pytest.mark.parametrize(("release", "module"), entries("python"))
def test_python_names_and_signatures(release, module):
    for name, old in INTERFACES[release]["python"][module].items():
        value = attrgetter(name)(import_module(module))
        if old is not None:
            assert accepts_old_calls(old.split(), parameters(value)), (
                f"{name}: add parameters last or keyword-only, with a default"
            )
