"""The conversion of ordinary data to views."""

from collections.abc import Mapping
from enum import Enum, IntEnum, StrEnum
from typing import Any, Final, Literal, NamedTuple, TypedDict

import pytest
from attrs import Factory, define, field, frozen, make_class

from splitbrain import FrozenDict, Id, ids
from splitbrain.errors import ModelError
from splitbrain.implementation.view_data.views import ViewBuilder, json_value
from splitbrain.spec.values import Interned
from splitbrain.traces.plain import plain

N1, N2 = ids("n", 2)
Voters = frozenset[Id]


@frozen
class View:
    leads: bool = False
    term: int | None = None
    log: Any = ()
    voters: Voters = frozenset()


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


@pytest.mark.parametrize("fields", [{"term": 10.5}, {"term": "10"}, {"leads": "false"}], ids=str)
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


class Role(Enum):
    LEADER = "leader"


class Vote(NamedTuple):
    voter: Id
    weights: Any = None


@pytest.fixture
def converted(build):
    def convert(annotation, data):
        cls = make_class("OneField", {"value": field(type=annotation)}, frozen=True)
        return Interned()(build(cls, value=data)).value

    return convert


@pytest.mark.parametrize(
    "annotation",
    [FrozenDict[str, int], dict, Mapping[str, int] | None, "dict[str, OnlyForTypeCheckers]"],
    ids=str,
)
@pytest.mark.parametrize("data", [{"job": 1}, FrozenDict(job=1), [["job", 1]]], ids=str)
def test_a_declared_mapping_is_a_mapping(converted, annotation, data):
    jobs = converted(annotation, data)
    assert "job" in jobs
    assert "other" not in jobs
    assert list(jobs) == ["job"]
    assert jobs == {"job": 1}


def test_an_undeclared_mapping_is_pairs_that_contain_their_keys(converted):
    jobs = converted(Any, {"job": 1})
    assert jobs == {("job", 1)}
    assert "job" in jobs
    assert 1 not in jobs


def test_declared_bytes_have_the_items_of_bytes(converted):
    data = converted(bytes, b"\x01a")
    assert data[0] == 1
    assert list(data) == [1, 97]
    assert bytes(data)[1:] == b"a"


def test_bytes_are_not_sliced_as_text(converted):
    with pytest.raises(TypeError, match=r"slice bytes\(field\)"):
        assert converted(bytes, b"abc")[:2] != b"ab"


def test_a_pair_is_not_silently_missing_from_a_mapping(converted):
    with pytest.raises(TypeError, match=r"write \.items\(\)"):
        assert ("job", 1) not in converted(dict, {"job": 1})


def test_the_parts_of_a_field_follow_their_annotations(converted):
    assert converted(dict[int, set[int]], {"7": [2, 1]}) == {7: {1, 2}}
    assert converted(list[tuple[int, dict]], [[1, {"a": 2}]]) == [(1, {"a": 2})]
    assert converted(Role | None, "leader") is Role.LEADER
    assert converted(bytes, b"x") == b"x"
    assert not converted(bytes, b"")
    assert converted(list, [1, 2])[:1] == [1]
    assert converted(dict, {"a": [1.5]})["a"][0] * 2 == 3
    with pytest.raises(ModelError, match="no member of Role"):
        converted(Role, "chief")


@pytest.mark.parametrize("annotation", [Final[Role], Literal[Role.LEADER, None]], ids=str)
def test_a_qualified_enum_is_an_enum(converted, annotation):
    assert converted(annotation, "leader") is Role.LEADER


type Maybe[T] = T | None
type Roles = Sequence[Role]  # noqa: F821 (only a type checker has this name)


def test_an_alias_and_a_type_parameter_stand_for_their_enum(build):
    @frozen
    class Modern[T: Role]:
        generic: Maybe[Role]
        hidden: Sequence[Role]  # noqa: F821
        aliased: Roles
        bounded: T

    view = build(Modern, generic="leader", hidden=["leader"], aliased=["leader"], bounded="leader")
    assert view == Modern(Role.LEADER, (Role.LEADER,), (Role.LEADER,), Role.LEADER)


def test_an_annotation_finds_an_enum_inside_its_view(build):
    @frozen
    class Nested:
        class Phase(Enum):
            IDLE = "idle"

        phase: Phase

    assert build(Nested, phase="idle").phase is Nested.Phase.IDLE


@pytest.mark.parametrize("base", [Enum, StrEnum, IntEnum])
@pytest.mark.parametrize("annotation", [Role, list[Role]], ids=str)
def test_a_member_of_another_enum_is_refused(converted, annotation, base):
    other = base("Other", ["LEADER"]).LEADER
    with pytest.raises(ModelError, match="annotate the field with Other"):
        converted(annotation, other if annotation is Role else [other])


def test_an_equal_member_of_another_enum_is_converted(converted):
    ours, theirs = StrEnum("Ours", ["LEADER"]), StrEnum("Theirs", ["LEADER"])
    assert converted(ours, theirs.LEADER) is ours.LEADER


def test_the_converter_of_a_field_gets_a_member_of_another_enum(build):
    @frozen
    class Converting:
        role: Role = field(converter=lambda member: Role[member.name])

    assert build(Converting, role=Enum("Other", ["LEADER"]).LEADER).role is Role.LEADER


def test_neither_bytes_nor_text_stand_in_for_an_enum(converted):
    with pytest.raises(ModelError, match="no member of Role"):
        converted(Role, b"leader")
    with pytest.raises(TypeError, match="but its type is str"):
        converted(str, Role.LEADER)


def test_the_parts_of_plain_data_need_the_members_that_their_class_declares(converted):
    class Pair(NamedTuple):
        role: Role

    class Status(TypedDict):
        role: Role

    assert converted(Pair, [Role.LEADER])[0] is converted(Status, {"role": Role.LEADER})["role"]
    for annotation, data in (Pair, ["leader"]), (Status, {"role": "leader"}):
        with pytest.raises(ModelError, match=r"\.role is 'leader', which equals no member of Role"):
            converted(annotation, data)


def test_an_undeclared_mapping_equals_its_dict(converted):
    assert {"a": 1} in converted(list, [{"a": 1}])
    assert converted(Any, {"a": 1}) != {"a": 2}


def test_a_record_follows_its_own_annotations(converted):
    vote = converted(Any, Vote("n1", FrozenDict(a=1)))
    assert vote.voter in {N1}
    assert plain(vote.weights) == {"#map": [["a", 1]]}


@pytest.mark.parametrize("annotation", [float, int | float | None, Any], ids=str)
def test_floats_compare_as_numbers(converted, annotation):
    assert converted(annotation, 9.5) < converted(annotation, 10.5) < 11
    assert converted(annotation, 9.5) == 9.5
    assert converted(annotation, 9.5) == "9.5"
    assert converted(annotation, float("nan")) == converted(annotation, float("nan"))


def test_a_declared_float_has_arithmetic(converted):
    assert converted(float, 0.5) + converted(float, 1.0) == 1.5


def test_an_id_equals_its_name(converted):
    id = converted(Id, "n1")
    assert id == converted(str, "n1")
    assert (id != "n1") is False
    assert id != "n2"
    assert id in {N1}
    assert id in converted(frozenset[str], ["n1"])
    assert "n1" in converted(frozenset[Id], ["n1"])
    assert converted(dict[str, int], {"n1": 4}).get(id) == 4


def test_a_name_beside_ids_gets_a_warning(build, capsys):
    @frozen
    class Mixed:
        id: Id
        leader: str

    build(Mixed, id="n1", leader="nobody")
    assert not capsys.readouterr().err
    build(Mixed, id="n1", leader="n2")
    assert "Mixed.leader has the name of a node as text" in capsys.readouterr().err


def test_files_keep_the_released_forms(converted):
    loads = converted(dict[Id, float], {"n1": 0.5})
    assert plain(loads) == {"#set": [{"#tup": ["n1", "0.5"]}]}
    assert json_value(loads) == [["n1", "0.5"]]
