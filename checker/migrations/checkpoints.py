"""Translates the headers of earlier checkpoints, and recognises their digests of the code of a model.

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
from splitbrain.search.checkpoints.stage import AGENDA, SEARCH
from splitbrain.search.request import SYMMETRY

#: Version 2 has counted the work of an attempt in units of this many states.
_STATES_PER_UNIT = 3


def stage_of(meta: Mapping[str, Any]) -> dict[str, Any]:
    """The `Stage` in the header of a checkpoint of any version. Raises LookupError if it is damaged."""
    stage = dict(meta.get("stage") or {})
    if not stage:
        # Version 1 has a single search, whose only reduction can be symmetry.
        symmetry = bool(meta["identity"]["symmetry"])
        stage = {
            "check": {"symmetry": symmetry},
            SEARCH: {"reductions": [SYMMETRY] if symmetry else []},
        }
    if AGENDA in stage:
        return stage
    # Version 2 has a position of the check and one of its attempt. Both have the same totals.
    position = stage.pop("check")
    question: dict[str, Any] = {"purpose": "asked"}
    if names := stage[SEARCH].get("properties"):
        question["open"] = [name for name in names if not name.startswith("the precondition of ")]
    jobs = [{"question": question, "method": _method(position, position)}]
    if attempt := stage.pop("attempt", None):
        jobs.insert(0, {"question": {"purpose": "attempt"}, "method": _method(attempt, position)})
    tally = {
        "states": position.get("earlier_states", 0),
        "pass_number": position.get("pass_number", 1),
        "covered_steps": position.get("covered_steps", {}),
        "covered_if_symmetric": position.get("covered_if_symmetric", {}),
    }
    return stage | {AGENDA: {"jobs": jobs, "tally": tally}}


def _method(position: Mapping[str, Any], of_check: Mapping[str, Any]) -> dict[str, Any]:
    same = (
        "symmetry",
        "reduce",
        "reduce_when_large",
        "automatic",
        "failed_shortcuts",
        "reduced_after",
    )
    turns = of_check.get("turns")
    return {
        **{name: position[name] for name in same if name in position},
        "groups": position.get("found_groups", []),
        "dropped": dict.fromkeys(position.get("dropped", ()), "the stored search began without it"),
        "field_corrections": position.get("field_corrections"),
        "turns": turns
        and {
            "ordinary_work": turns["due_states"],
            "attempt_work": _STATES_PER_UNIT * turns["attempt_work"],
        },
    }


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
