"""Changes to sequences, and integers as other tools write them."""

import json

import pytest

from splitbrain.traces.changes import changes
from splitbrain.traces.formats import itf
from tests.support.traces_samples import split_brain


@pytest.mark.parametrize(
    ("old", "new", "words"),
    [
        ("abc", "ac", "removed b"),
        ("abc", "bc", "removed a"),
        ("abcde", "ace", "removed b, d"),
        ("ac", "abc", "inserted b before c"),
        ("bc", "abcd", "inserted a before b, appended d"),
        ("abc", "acde", "removed b, appended d, e"),
        ("abab", "ab", "removed a, b"),
        ("abc", "ca", "(a, b, c) → (c, a)"),
        ("ab", "", "cleared (had a, b)"),
    ],
)
def test_only_the_items_that_change_are_named(old, new, words):
    assert changes({"x": {"#tup": [*old]}}, {"x": {"#tup": [*new]}}) == (f"x: {words}",)


@pytest.mark.parametrize(
    ("new", "texts"),
    [
        ("axc", ("x[1]: b → x",)),
        ("xby", ("x[0]: a → x", "x[2]: c → y")),
        ("bca", ("x: (a, b, c) → (b, c, a)",)),
    ],
)
def test_a_tuple_that_keeps_its_length_shows_the_replaced_items(new, texts):
    assert changes({"x": {"#tup": [*"abc"]}}, {"x": {"#tup": [*new]}}) == texts


def test_a_trace_with_every_integer_as_a_bigint_is_the_same_trace():
    text = itf.dump(split_brain())
    document = json.loads(text)
    document["states"] = json.loads(text, parse_int=lambda digits: {"#bigint": digits})["states"]
    assert itf.load(json.dumps(document)) == itf.load(text)
