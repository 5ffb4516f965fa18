"""The names that a released trace can store still exist."""

import json
from pathlib import Path

import pytest

from splitbrain.loading.registry import find

NAMES = json.loads(Path(__file__).with_name("stored_names.json").read_bytes())


@pytest.mark.parametrize("name", NAMES)
def test_a_model_keeps_its_parameters_variants_and_properties(name):
    model = find(name)
    stored = NAMES[name]
    assert all(model.parameter(parameter) for parameter in stored["parameters"])
    assert all(model.variant(variant) for variant in stored["variants"])
    assert set(stored["properties"]) <= {prop.name for prop in model.protocol.properties}
