"""How the self-test of an adapter describes a field of the wrong type."""

import pytest
from attrs import frozen

from splitbrain import Id
from splitbrain.search.hunt.view_types import view_mistakes

N1 = Id("n", 1)


@pytest.mark.parametrize(
    ("annotation", "expected"),
    [
        (int, "an integer"),
        (int | None, "an integer or null"),
        (tuple[int, ...], "a list in which each item is an integer"),
    ],
)
def test_a_type_error_names_the_expected_json_type(annotation, expected):
    @frozen
    class View:
        term: annotation

    mistakes = dict(view_mistakes(View("one"), N1, [N1]))
    assert mistakes == {"term": f"`term` is 'one' in a view of n1, but must be {expected}"}
