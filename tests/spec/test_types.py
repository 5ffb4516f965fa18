"""What the annotations promise is true at run time."""

import ast

import pytest

from splitbrain import FrozenDict
from tests.support.places import ROOT
from tests.types import idioms

STUBS = sorted(ROOT.glob("properties/views/*.pyi"))


@pytest.mark.ci
def test_the_annotated_models_run():
    idioms.check_models()


def test_a_changed_copy_of_a_frozen_dict_is_a_frozen_dict():
    assert {*map(type, idioms.changed_copies(FrozenDict({3: "no"})))} == {FrozenDict}


def declarations(path):
    """The bases and the annotated fields of each class."""
    return {
        cls.name: [
            *map(ast.unparse, cls.bases),
            *(
                (each.target.id, ast.unparse(each.annotation))
                for each in cls.body
                if isinstance(each, ast.AnnAssign)
            ),
        ]
        for cls in ast.parse(path.read_bytes()).body
        if isinstance(cls, ast.ClassDef)
    }


@pytest.mark.ci
def test_the_stubs_of_the_views_have_their_fields():
    assert STUBS
    for stub in STUBS:
        assert declarations(stub) == declarations(stub.with_suffix(".py"))
