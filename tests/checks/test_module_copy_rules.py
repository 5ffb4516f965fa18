"""A model that may call an opaque builtin is checked in other processes, and no other model is."""

import pytest

from splitbrain.checks.confirmation.set_order.libraries import NotCopyable
from splitbrain.checks.confirmation.set_order.module_copies import _rewritten


@pytest.mark.parametrize(
    "source",
    [
        "class Node:\n  input: int = 0\n  hash: str",
        "def propose(s, input):\n  return [input for _ in s.open]",
        "def digest(s):\n  hash = s.hash\n  return dict(hash=hash)",
    ],
)
def test_a_field_or_a_local_variable_may_have_its_name(source):
    assert _rewritten(source.encode(), "model.py").co_filename == "model.py"


@pytest.mark.parametrize(
    "source",
    [
        "hash = hash",
        "class Node:\n  hash = hash",
        "class Node:\n  hash: int = 0\n  def key(self):\n    return hash(self)",
        "def key(s, hash=hash):\n  return hash(s)",
        "def key(s):\n  return [hash for hash in s], lambda: min(s, key=hash)",
    ],
)
def test_the_builtin_is_noticed_beside_such_a_name(source):
    with pytest.raises(NotCopyable):
        _rewritten(source.encode(), "model.py")
