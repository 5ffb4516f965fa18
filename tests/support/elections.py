"""Variants of the tutorial's election, for tests of deep checks."""

import re

from splitbrain.deep.space import Space
from splitbrain.loading.registry import find
from tests.support.places import ROOT

FORGETFUL = (ROOT / "examples/tutorial.py").read_text(encoding="utf-8")
IMPORTS = "\nfrom splitbrain import Budget, Environment, at_rest, bound, durable, tolerates\n"
#: The corrected election, to which a test appends a subclass called Variant.
DURABLE = re.sub(r"\n(?=from splitbrain)", IMPORTS, FORGETFUL).replace(
    "voted: Id | None = None", "voted: Id | None = durable(None)"
)


def write_variant(folder, body="pass", above="", base=DURABLE):
    """Write a subclass with this body, and return its name for the command line."""
    lines = "".join(f"    {line}\n" for line in body.splitlines())
    path = folder / "election.py"
    path.write_text(f"{base}\n\n{above}\n@frozen\nclass Variant(Election):\n{lines}")
    return f"{path}:Variant"


def build_variant(folder, body="pass", above="", **values):
    """An instance of such a subclass."""
    return find(write_variant(folder, body, above)).build(values)


def space_of(name):
    """The scopes around a model without any options."""
    model = find(name)
    return Space(model, model.build({}), {}, {}, (), all_properties=False)
