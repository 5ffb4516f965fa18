"""Recognises the digests that earlier releases have stored for the code of a model.

`tests/compatibility/digests.py` writes `released_digests.json`, and describes it.
"""

import ast
import json
from collections.abc import Mapping, Sequence
from functools import cache
from pathlib import Path
from typing import Any

from splitbrain.search.checkpoints.code_digest import code_digest, parse_behaviour, text_digest
from splitbrain.search.checkpoints.model_code import SHIPPED_PREFIX, ModelCode


class ReleasedCode(ModelCode):
    """The code of a model, which also resumes the checkpoints of released versions that behave alike.

    Args:
        parameters: The values of the model's parameters, as text.
    """

    def __init__(self, model: type, parameters: Mapping[str, str]) -> None:
        super().__init__(model)
        self._parameters = parameters

    def behaves_like(self, name: str, source: bytes, stored: Sequence[str]) -> bool:
        if super().behaves_like(name, source, stored) or digest_of_0_5_0(source) in stored:
            return True
        if not name.startswith(SHIPPED_PREFIX):
            return False
        released = _released_digests()["modules"].get(name.removeprefix(SHIPPED_PREFIX))
        if released is None:
            return False
        code = code_digest(source)
        compatible = {code}
        if not self._uses_corrected_rule():
            compatible.update(released.get("same_transitions", {}).get(code, ()))
        # Only the text digest is comparable if the release ran on another version of Python.
        return any(released["code_of_text"].get(digest) in compatible for digest in stored)

    def _uses_corrected_rule(self) -> bool:
        """Whether the model is an exception to `same_transitions`."""
        corrected = _released_digests()["corrected"]
        if corrected["parameters"].items() & self._parameters.items():
            return True
        return any(
            sum(method in vars(cls) for cls in self._model.__mro__) > 1
            for method in corrected["overridden_methods"]
        )


def digest_of_0_5_0(source: bytes) -> str:
    """The digest of the syntax tree that releases up to 0.5.0 stored on this version of Python."""
    tree = parse_behaviour(source)
    return text_digest(source if tree is None else ast.dump(tree).encode())


@cache
def _released_digests() -> Any:
    return json.loads(Path(__file__).with_name("released_digests.json").read_bytes())
