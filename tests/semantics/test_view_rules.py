"""How the view of a crashed node shows that it is down."""

import pytest
from attrs import field, frozen

from splitbrain.semantics.calls.process_views import marked_down


@pytest.mark.parametrize("alias", [None, "running"])
def test_a_view_is_marked_down_whatever_its_constructor_calls_the_field(alias):
    @frozen
    class View:
        up: bool = field(default=True, alias=alias)

    assert marked_down(View()).up is False
