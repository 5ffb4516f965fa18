"""Finding models, and reading their parameters."""

import enum
from pathlib import Path
from typing import Annotated, Any, Literal

import pytest
from attrs import frozen
from attrs.exceptions import FrozenInstanceError

from splitbrain import AtLeast, Count, Protocol
from splitbrain.errors import ModelError, UsageError, did_you_mean
from splitbrain.loading.registry import Model, find, installed
from splitbrain.spec.protocol import setting
from tests.support.cli_samples import write_model


class Colour(enum.Enum):
    RED = "r"
    DARK_BLUE = "b"


@frozen
class Parameters(Protocol):
    #: How many,
    #: in two lines.
    count: int = 0
    flag: bool = False
    #: One of three.
    word: Literal["a", "b", 3] = "a"
    colour: Colour = Colour.RED
    maybe: int | None = None
    either: Literal["x", "y"] | None = None
    name: str = ""
    quorum: int = setting("first.part.quorum", 1)
    wait: int = setting("one.timeout", 1)
    stay: int = setting("other.timeout", 2)


@frozen
class More(Parameters):
    #: Another comment.
    word: Literal["a", "b", 3] = "b"


MODEL = Model("knobs", Parameters)


@pytest.mark.parametrize(
    ("name", "text", "value"),
    [
        ("count", "7", 7),
        ("count", "-1", -1),
        ("flag", "yes", True),
        ("flag", "False", False),
        ("word", "b", "b"),
        ("word", "3", 3),
        ("colour", "dark_blue", Colour.DARK_BLUE),
        ("colour", "b", Colour.DARK_BLUE),
        ("maybe", "none", None),
        ("maybe", "4", 4),
        ("either", "y", "y"),
        ("either", "null", None),
        ("name", "none", "none"),
        ("first.part.quorum", "2", 2),
        ("quorum", "2", 2),
        ("nodes", "5", 5),
    ],
)
def test_text_is_parsed_as_the_type_of_the_parameter(name: str, text: str, value: Any) -> None:
    built = MODEL.build({name: text})
    found = getattr(built, name.rpartition(".")[2])
    assert found == value and type(found) is type(value)


@pytest.mark.parametrize(
    ("name", "value", "message"),
    [
        ("count", "1.5", "count: '1.5' is not an integer"),
        ("count", "+-3", "count: '+-3' is not an integer"),
        ("count", "²", "count: '²' is not an integer"),
        ("count", True, "count: True is not an integer"),
        ("flag", 1, "flag: 1 is not true or false"),
        ("word", "c", "word: 'c' is not one of a, b, 3"),
        ("word", True, "word: True is not one of a, b, 3"),
        ("colour", "dark_blu", 'is not one of red, dark_blue (did you mean "dark_blue"?)'),
        ("maybe", "x", "maybe: 'x' is not an integer or none"),
        ("either", "z", "either: 'z' is not one of x, y, none"),
        ("timeout", "1", "matches several settings: write one.timeout or other.timeout"),
        ("", "1", "has no parameter or setting ''"),
        (
            "quorun",
            "1",
            "has no parameter or setting 'quorun' (did you mean \"quorum\"?); it has nodes",
        ),
    ],
)
def test_other_texts_and_values_are_refused(name: str, value: Any, message: str) -> None:
    with pytest.raises(UsageError) as caught:
        MODEL.build({name: value})
    assert message in str(caught.value)


def test_a_rejected_parameter_is_a_usage_error() -> None:
    @frozen
    class Picky(Protocol):
        def __attrs_post_init__(self) -> None:
            if self.nodes < 2:
                raise ValueError("at least two nodes")

    with pytest.raises(UsageError, match="picky: at least two nodes"):
        Model("picky", Picky).build({"nodes": 1})


def test_parameters_have_types_defaults_comments_and_settings() -> None:
    parameters = {parameter.name: parameter for parameter in Model("more", More).parameters()}
    assert parameters["count"].doc == "How many, in two lines."
    assert parameters["flag"].doc == ""
    assert (parameters["word"].doc, parameters["word"].default) == ("Another comment.", "b")
    assert parameters["quorum"].setting == "first.part.quorum"
    names = {name: parameter.type_name() for name, parameter in parameters.items()}
    assert names["count"] == "int"
    assert names["word"] == "a | b | 3"
    assert names["colour"] == "red | dark_blue"
    assert names["maybe"] == "int | none"
    assert names["either"] == "x | y | none"


def test_did_you_mean_names_the_nearest_or_nothing() -> None:
    assert did_you_mean("crashs", ["crashes", "restarts"]) == ' (did you mean "crashes"?)'
    assert did_you_mean("xyz", ["crashes", "restarts"]) == ""


def test_a_file_is_loaded_once_until_it_is_edited(tmp_path: Path) -> None:
    name = write_model(tmp_path)
    first = find(name).protocol
    assert find(name).protocol is first
    write_model(tmp_path, ("rounds: int = 1", "rounds: int = 2"))
    assert find(name).protocol().rounds == 2  # type: ignore[attr-defined]
    # No compiled file is left beside it, which an edit within the same second would not replace.
    assert [path.name for path in tmp_path.iterdir()] == ["ring.py"]


def test_two_files_of_one_name_are_two_models(tmp_path: Path) -> None:
    (tmp_path / "a").mkdir()
    (tmp_path / "b").mkdir()
    one = find(write_model(tmp_path / "a"))
    two = find(write_model(tmp_path / "b", ("rounds: int", "turns: int"), ("s.passed < self.rounds",
                                            "s.passed < self.turns")))  # fmt: skip
    assert [k.name for k in one.parameters()] == ["nodes", "keep", "start", "rounds"]
    assert [k.name for k in two.parameters()] == ["nodes", "keep", "start", "turns"]
    assert one.protocol.__module__ != two.protocol.__module__
    assert one.story == two.story == MODEL_STORY


MODEL_STORY = (
    "Token: whoever holds the token leads.\n\nA ring of nodes; the holder passes the token on."
)


def test_a_file_can_import_modules_in_its_folder(tmp_path: Path) -> None:
    (tmp_path / "beside_ring.py").write_text("ROUNDS = 4\n")
    change = ("from typing import Literal", "from typing import Literal\nfrom beside_ring import *")
    name = write_model(tmp_path, change, ("rounds: int = 1", "rounds: int = ROUNDS"))
    assert find(name).protocol().rounds == 4  # type: ignore[attr-defined]


def test_a_parameter_of_an_unknown_type_is_a_model_error(tmp_path: Path) -> None:
    name = write_model(tmp_path, ("rounds: int = 1", 'rounds: "Nonsense" = 1'))
    with pytest.raises(
        ModelError, match=r"ring.py:[0-9]+: cannot resolve the type of a parameter: .*Nonsense"
    ):
        find(name).parameters()


@pytest.mark.parametrize("name", ["raft_reads", "raft-reads"])
def test_an_installed_model_is_found_with_underscores_too(name: str) -> None:
    assert find(name).name == "raft-reads"


def test_a_mutable_default_is_refused(tmp_path: Path) -> None:
    message = "ring.py:\\d+: the parameter Ring.rounds has the mutable default \\[\\]: use a tuple"
    with pytest.raises(ModelError, match=message):
        find(write_model(tmp_path, ("rounds: int = 1", "rounds: list = []")))


@pytest.mark.parametrize(
    ("written", "meant"),
    [
        ("enviroment = 1", "environment"),
        ("def promisses(self): return ()", "promises"),
        ("def boott(self, id): return None", "boot"),
    ],
)
def test_a_misspelt_attribute_is_refused(tmp_path: Path, written: str, meant: str) -> None:
    def change(more: str) -> tuple[str, str]:
        return ("    properties = (", f"    {written}\n{more}    properties = (")

    message = f'ring.py:\\d+: unused attribute Ring.\\w+ \\(did you mean "{meant}"\\?\\)'
    with pytest.raises(ModelError, match=message):
        find(write_model(tmp_path, change("")))
    name = written.removeprefix("def ").partition("(")[0].partition(" ")[0]
    find(write_model(tmp_path, change(f"    def others(self, s): return self.{name}\n")))


def test_a_model_made_with_attrs_define_is_frozen(tmp_path: Path) -> None:
    imported = ("from attrs import evolve, frozen", "from attrs import define, evolve, frozen")
    protocol = find(write_model(tmp_path, imported, ("@frozen\nclass Ring", "@define\nclass Ring")))
    with pytest.raises(FrozenInstanceError):
        protocol.protocol().nodes = 4  # type: ignore[misc]


@pytest.mark.parametrize("value", ["-1", -1])
def test_a_count_is_a_whole_number_from_0(value: Any) -> None:
    @frozen
    class Counted(Protocol):
        rounds: Count = 1
        many: Annotated[int, AtLeast(2)] = 2

    model = Model("counted", Counted)
    assert model.build({"rounds": 0, "many": "2"}) == Counted(rounds=0)
    for name, least in (("rounds", 0), ("many", 2), ("nodes", 1)):
        with pytest.raises(
            UsageError, match=f"{name}: .*-1.* is not an integer of at least {least}"
        ):
            model.build({name: value})


def test_all_numbers_of_the_installed_models_have_a_least_value() -> None:
    free = {
        f"{m.name}.{k.name}"
        for m in installed()
        for k in m.parameters()
        if k.type is int and k.least is None
    }
    # In Elasticsearch, any value below 1 means that there is no check.
    assert free <= {"elasticsearch.minimum_master_nodes"}


BASES = """
from attrs import frozen
from splitbrain import Implementation, Protocol, Recovery, Subprocess, timeout
from splitbrain.properties.election import one_leader
from splitbrain.properties.views.leaders import LeaderView

{decorator}
class Base({kind}):
    {members}

{decorator}
class Server(Base):
    @timeout()
    def tick(self{state}): ...
"""
VIEW = "def view(self): ..."
RECEIVE = "def receive(self, src, message): ..."
EVENT = "@timeout()\n    def beat(self): ..."
PROPERTIES = "properties = (one_leader,)"
DRIVER = "command, view_class = ['./driver'], LeaderView"
INITIAL = "def initial(self, id): ..."
HANDLER = "@timeout()\n    def beat(self, s): ..."


@pytest.mark.parametrize(
    ("kind", "members", "is_model"),
    [
        ("Implementation", ["pass"], False),
        ("Implementation", [EVENT, RECEIVE], False),
        ("Implementation", [VIEW, RECEIVE], False),
        ("Implementation", [VIEW, PROPERTIES], False),
        ("Implementation", ["recovery = Recovery(periodic='tick')"], False),
        ("Implementation", [VIEW, EVENT], True),
        ("Implementation", [VIEW, RECEIVE, PROPERTIES], True),
        ("Subprocess", [DRIVER], False),
        ("Subprocess", [EVENT], False),
        ("Subprocess", [DRIVER, EVENT], True),
        ("Protocol", [INITIAL], False),
        ("Protocol", [HANDLER], False),
        ("Protocol", [INITIAL, HANDLER], True),
    ],
)
def test_a_class_that_is_only_a_base_is_not_a_model_of_its_file(
    tmp_path: Path, kind: str, members: list[str], is_model: bool
) -> None:
    decorator, state = ("@frozen", ", s") if kind == "Protocol" else ("", "")
    file = tmp_path / "based.py"
    file.write_text(
        BASES.format(kind=kind, members="\n    ".join(members), decorator=decorator, state=state)
    )
    if is_model:
        with pytest.raises(UsageError, match="contains 2 models"):
            find(str(file))
    else:
        assert find(str(file)).name == f"{file}:Server"
