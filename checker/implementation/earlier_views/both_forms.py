"""Calls a function of views that may have been written for the views of 0.7.0.

There, a mapping yielded its pairs, and bytes yielded the characters of their literal. No value can
yield both those and the present items. A function that iterates such a value directly, or that raises,
is therefore called with the earlier form too:

| present form | earlier form | result |
| --- | --- | --- |
| raises | returns | that of the earlier form, with a warning |
| returns | raises, or agrees | that of the present form |
| returns | disagrees | that of the present form, with a warning |

The keys of a `dict[int, ...]` were text if a driver sent JSON. A function that reads such a mapping is
also called with "1" for 1, or the reverse. It gets a warning if it finds those keys and disagrees.

A result depends only on the arguments of its call. `checks/earlier_form.py` draws the conclusions for a
whole check.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from itertools import combinations, islice
from typing import Any

from splitbrain.implementation.earlier_views.earlier_values import ArgumentCopier, KeyMatches
from splitbrain.implementation.log_capture import warn
from splitbrain.implementation.view_values import DirectUses, NumberedUses
from splitbrain.semantics.invoke import place
from splitbrain.semantics.watchdog import calls_model
from splitbrain.spec.view_forms import FormEvidence
from splitbrain.traces.scope import listed

#: The most combinations of fields in the earlier form that are tried. It covers four fields.
MAX_COMBINATIONS = 16
#: The result of a call that has raised.
_RAISED = object()
_MAPPING_ADVICE = "write .items() for the pairs, or .keys() for the keys"
_BYTES_ADVICE = "write str(field) for the characters, or bytes(field) for the numbers"


def field_combinations(fields: Sequence[str]) -> Iterator[tuple[str, ...]]:
    """The fields that a function may expect in their earlier form: none, then each one, and so on."""
    sizes = range(len(fields))
    partial = (chosen for size in sizes for chosen in combinations(fields, size))
    yield from islice(partial, MAX_COMBINATIONS - 1)
    yield tuple(fields)


class BothForms:
    """Makes the calls for one runtime."""

    def __init__(self) -> None:
        self.evidence = FormEvidence()
        self._copier = ArgumentCopier()

    @calls_model
    def call(
        self, function: Callable[..., Any], name: str, returns_verdict: bool, *arguments: Any
    ) -> Any:
        """Return `function(*arguments)` in the form that it expects.

        Args:
            name: That of its property or history.
            returns_verdict: Whether any result but True means false.
        """
        uses_before = DirectUses.count
        reads_before = NumberedUses.count
        try:
            result = function(*arguments)
        except Exception:
            fields = self._copier.changed_fields(arguments)
            untyped = self._expected_untyped(function, arguments, fields)
            if not untyped:
                raise
        else:
            is_direct = DirectUses.count != uses_before
            if NumberedUses.count != reads_before and name not in self.evidence.mistyped_keys:
                self._compare_key_types(function, name, returns_verdict, arguments, result)
            if not is_direct:
                return result
            fields = self._copier.changed_fields(arguments)
            untyped = self._expected_untyped(function, arguments, fields)
        if untyped:
            result = function(*self._copier.copy(arguments, untyped))
            self._note_untyped(function, name, {field: fields[field] for field in untyped})
            if name not in self.evidence.ambiguous and not self._copier.is_exact(
                arguments, untyped
            ):
                self.evidence.ambiguous.add(name)
        others = [field for field in fields if field not in untyped]
        if not others or name in self.evidence.ambiguous:
            return result

        def changes_result(further: Sequence[str]) -> bool:
            earlier = _attempt(function, self._copier.copy(arguments, {*untyped, *further}))
            return earlier is not _RAISED and not _agree(result, earlier, returns_verdict)

        if changes_result(others):
            blamed = [field for field in others if changes_result([field])] or others
            self._note_ambiguous(function, name, {field: fields[field] for field in blamed})
        return result

    def _compare_key_types(
        self,
        function: Callable[..., Any],
        name: str,
        returns_verdict: bool,
        arguments: tuple[Any, ...],
        result: Any,
    ) -> None:
        """Warn if a function looks up "1" where the key is 1, or the reverse, and that decides."""
        fields = self._copier.numbered_fields(arguments)
        mistyped: list[str] = []

        def is_mistyped(field: str) -> bool:
            probing = self._copier.with_other_keys(arguments, mistyped, probed=field)
            matches_before = KeyMatches.count
            _attempt(function, probing)
            return KeyMatches.count != matches_before

        # A function may read one field only after it has found a key in another.
        while field := next((f for f in fields if f not in mistyped and is_mistyped(f)), ""):
            mistyped.append(field)
        if not mistyped:
            return
        other = _attempt(function, self._copier.with_other_keys(arguments, mistyped))
        if other is _RAISED or _agree(result, other, returns_verdict):
            return
        warning = (
            f"{place(function)} misses a key of {listed(mistyped, 'or')}, which changes its result:"
            ' it looks up "1" for the integer 1, or the reverse. Unlike in release 0.7.0, the keys'
            " of a dict[int, ...] are always integers: use the declared type"
        )
        self.evidence.mistyped_keys[name] = warning
        self.evidence.ambiguous.add(name)
        warn(warning)

    def _expected_untyped(
        self, function: Callable[..., Any], arguments: tuple[Any, ...], fields: Mapping[str, bool]
    ) -> tuple[str, ...]:
        """The fewest fields in the earlier form with which a function returns; () if it never does."""
        if not fields:
            return ()
        for untyped in field_combinations(list(fields)):
            copied = self._copier.copy(arguments, untyped, has_whole_keys=True)
            if _attempt(function, copied) is not _RAISED:
                return untyped
        return ()

    def _note_untyped(
        self, function: Callable[..., Any], name: str, fields: Mapping[str, bool]
    ) -> None:
        for field, has_mapping in fields.items():
            if (name, field) in self.evidence.fallbacks:
                continue
            form = "a set of pairs" if has_mapping else "the text of a literal"
            warning = (
                f"{place(function)} reads {field} as {form}, and so gets that form of release"
                f" 0.7.0: {_MAPPING_ADVICE if has_mapping else _BYTES_ADVICE}"
            )
            self.evidence.fallbacks[name, field] = warning
            warn(warning)

    def _note_ambiguous(
        self, function: Callable[..., Any], name: str, fields: Mapping[str, bool]
    ) -> None:
        self.evidence.ambiguous.add(name)
        changes = []
        if mappings := [field for field in fields if fields[field]]:
            changes.append(
                f"the keys of {listed(mappings, 'or')}, not its pairs: {_MAPPING_ADVICE}"
            )
        if texts := [field for field in fields if not fields[field]]:
            changes.append(f"the numbers in {listed(texts, 'or')}, not its text: {_BYTES_ADVICE}")
        warn(
            f"{place(function)} has another result than in release 0.7.0, because it now gets"
            f" {'; and '.join(changes)}"
        )


@calls_model
def _attempt(function: Callable[..., Any], arguments: tuple[Any, ...]) -> Any:
    try:
        return function(*arguments)
    except Exception:
        return _RAISED


def _agree(first: Any, second: Any, are_verdicts: bool) -> bool:
    if are_verdicts:
        return (first is True) == (second is True)
    return bool(first == second)
