"""The conversion of ordinary data to views."""

from typing import Any

import pytest
from attrs import Factory, define, frozen

from splitbrain import Id, ids
from splitbrain.errors import ModelError
from splitbrain.implementation.views import ViewBuilder

N1, N2 = ids("n", 2)
Voters = frozenset[Id]


@frozen
class View:
    leads: bool = False
    term: int | None = None
    log: Any = ()
    voters: "Voters" = frozenset()


@pytest.fixture
def build():
    builder = ViewBuilder()
    return lambda cls=View, **fields: builder.build(cls, fields, {"n1": N1, "n2": N2})


def test_the_type_of_a_field_decides_its_conversion(build):
    view = build(log=["n1", "n2"], voters=["n1", "n2"])
    assert view == View(log=("n1", "n2"), voters=frozenset({N1, N2}))


def test_a_longer_log_shares_its_entries(build):
    short = build(log=[[1, "x"]])
    assert build(log=[[1, "x"], [1, "y"]]).log[0] is short.log[0]
    assert build(log=[[1, "x"]], term=2).log is short.log


def test_equal_data_of_different_types_is_not_shared(build):
    logs = [build(log=[[value]]).log for value in (1, True, 1.0)]
    assert repr(logs) == "[((1,),), ((True,),), (('1.0',),)]"


def test_a_whole_float_in_an_integer_field_is_converted(build):
    assert repr(build(term=10.0).term) == "10"


@pytest.mark.parametrize("fields", [{"term": 10.5}, {"leads": "false"}], ids=str)
def test_data_that_properties_would_misread_is_refused(build, fields):
    with pytest.raises(TypeError, match="but its type is"):
        build(**fields)


def test_a_mutable_view_is_refused(build):
    @define
    class Mutable:
        term: int = 0

    @frozen
    class WithList:
        log: list = Factory(list)

    for cls, fields in (Mutable, {}), (WithList, {}), (View, {"log": [object()]}):
        with pytest.raises(ModelError, match="cannot be part of a state"):
            build(cls, **fields)


def test_a_log_that_contains_itself_is_refused(build):
    log = []
    log.append(log)
    with pytest.raises(ModelError, match="nested more than"):
        build(log=log)
