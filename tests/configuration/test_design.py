"""Rules of the readers' design that the import contracts cannot express."""

import ast
import re
from functools import cache

import pytest

from splitbrain.configuration.guesses import GUESSES
from splitbrain.configuration.rules.causes import SHARED, SPECIFIC
from tests.support.places import ROOT
from tests.support.systems import SYSTEMS


@cache
def nodes_of(file):
    return list(ast.walk(ast.parse(file.read_bytes())))


def nodes(kind, *folders):
    for folder in folders:
        for file in sorted((ROOT / "deployments" / folder).rglob("*.py")):
            name = file.relative_to(ROOT)
            found = (node for node in nodes_of(file) if isinstance(node, kind))
            yield from ((f"{name}:{node.lineno}", node) for node in found)


READERS = ("audit", "configuration", "failures", "systems")


@pytest.mark.release
def test_the_table_has_the_id_of_every_guess_and_no_other():
    calls = {
        place: call
        for place, call in nodes(ast.Call, *READERS)
        if isinstance(call.func, ast.Name) and call.func.id == "Guess"
    }
    assert [place for place, call in calls.items() if len(call.args) != 2] == []
    assert {ast.literal_eval(call.args[1]) for call in calls.values()} == set(GUESSES)


#: `Reader` plug-ins select these formats by name, and have no field for either word: they
#: expect `sentinel monitor` as one name, and `-Delasticsearch.NAME` as an option that sets NAME.
RELEASED = {("formats/directives.py", "sentinel"), ("formats/line_format.py", "elasticsearch")}


@pytest.mark.ci
def test_the_shared_layer_names_no_system():
    products = "|".join(system.vocabulary.products for system in SYSTEMS)
    name = re.compile(
        rf"(?i)(?:(?<![a-z])|(?<=-D))(?:{products}|kraft|strimzi|confluent|zk|zoo)(?![a-z])"
    )
    docstrings = {statement.value for _, statement in nodes(ast.Expr, "configuration")}
    found = {
        (place.partition(":")[0].removeprefix("deployments/configuration/"), word)
        for place, node in nodes(ast.Constant, "configuration")
        if node not in docstrings
        for word in name.findall(str(node.value))
    }
    assert found == RELEASED


@pytest.mark.release
def test_the_table_has_the_id_of_every_cause_and_no_other():
    kinds = tuple({f"{id.partition('/')[0]}/" for id in SHARED | SPECIFIC})
    used = {
        node.value
        for place, node in nodes(ast.Constant, "systems", "configuration/rules")
        if re.fullmatch(r"[a-z]+/[a-z-]+", str(node.value)) and "causes.py" not in place
    }
    assert {id for id in used if id.startswith(kinds)} == {*SHARED, *SPECIFIC}


DISPLAY_TEXT = {"message", "fix", "description", "wrapping"}
MATCHERS = {"search", "match", "fullmatch", "findall", "finditer", "startswith", "endswith"}


def is_display_text(node):
    while isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute):
        node = node.func.value  # As in message.lower().
    named = isinstance(node, ast.Name) and node.id == "note"
    return named or (isinstance(node, ast.Attribute) and node.attr in DISPLAY_TEXT)


@pytest.mark.release
def test_no_decision_reads_display_text():
    found = [
        place
        for place, call in nodes(ast.Call, *READERS)
        if getattr(call.func, "attr", "") in {*MATCHERS, "mentioned"}
        for texts in [call.args if ast.unparse(call.func.value) == "re" else call.args[:1]]
        if any(map(is_display_text, (call.func.value, *texts)))
    ]
    for place, comparison in nodes(ast.Compare, *READERS):
        operands = [comparison.left, *comparison.comparators]
        # Two texts may be compared with each other, and a note looked up among others.
        is_lookup = ast.unparse(operands[0]) == "note" and isinstance(operands[1], ast.Name)
        if 0 < sum(map(is_display_text, operands)) < len(operands) and not is_lookup:
            found.append(place)
    # Under another name, a note would escape these checks.
    for place, loop in nodes(ast.GeneratorExp | ast.ListComp | ast.SetComp, "systems"):
        for part in loop.generators:
            if getattr(part.iter, "attr", "") == "notes" and ast.unparse(part.target) != "note":
                found.append(place)
    assert found == []


INPUT_ERRORS = {"InputError", "UnknownValueError", "ConfigurationError", "SplitbrainError"}


@pytest.mark.release
def test_no_input_error_is_suppressed_around_a_yield():
    """It would end the block silently, with all that it has yet to yield. Rules use the runner."""
    found = []
    for place, block in nodes(ast.With, ""):
        names = {getattr(part, "id", "") for item in block.items for part in ast.walk(item)}
        yields = any(isinstance(part, ast.Yield | ast.YieldFrom) for part in ast.walk(block))
        if yields and "suppress" in names and names & INPUT_ERRORS:
            found.append(place)
    assert found == []
