"""The default labels of messages. Stored traces contain them, so they are those of release 0.5.0."""

from collections import deque, namedtuple
from decimal import Decimal
from enum import Enum
from types import SimpleNamespace

import pytest
from attrs import frozen

from splitbrain.implementation.labels import label_of

Kind = Enum("Kind", ["VOTE"])
Entry = namedtuple("Entry", ["term"])


@frozen
class Slotted:
    term: int


@pytest.mark.parametrize(
    ("message", "label"),
    [
        ({"kind": Kind.VOTE, "granted": True, "to": None}, "VOTE(granted true, to none)"),
        ({"kind": "a-b", "type": "pre_vote"}, "pre_vote(kind a-b)"),
        ({"type": 3}, "(type 3)"),
        ({}, "()"),
        (deque([(1, 2.5), {8, 0}, b"x", "two words"]), "[(1, 2.5), {0, 8}, b'x', 'two words']"),
        ("x" * 40, "x" * 40),
        ("x" * 41, "x" * 40 + "…"),
        ([[[{"a": [[[1]]]}]]], "[[[(a [[…]])]]]"),
        (Entry(1), "Entry(term 1)"),
        (Slotted(1), "Slotted(term 1)"),
        (SimpleNamespace(term=1), "SimpleNamespace(term 1)"),
        (Decimal(1), "Decimal('1')"),
        (object(), "object"),
    ],
)
def test_the_label_of(message, label):
    assert label_of(message) == label
