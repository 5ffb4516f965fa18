"""The output of `--json`, as docs/output.schema.json describes it."""

import json
from typing import Any

import jsonschema

from tests.support.places import ROOT

SCHEMA = json.loads((ROOT / "docs/output.schema.json").read_text())


def closed(schema: Any) -> Any:
    """The schema without room for keys that it does not name: here each must be described."""
    if isinstance(schema, list):
        return [closed(part) for part in schema]
    if not isinstance(schema, dict):
        return schema
    found = {key: closed(value) for key, value in schema.items()}
    return {"additionalProperties": False, **found} if "required" in found else found


VALIDATOR = jsonschema.Draft202012Validator(closed(SCHEMA))
