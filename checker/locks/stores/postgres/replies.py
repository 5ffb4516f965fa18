"""Separates the server's replies into those for the client, reports and refusals."""

import json
from collections.abc import Sequence

from splitbrain.locks.runtime.calls import UnsupportedError
from splitbrain.locks.stores.postgres import wire
from splitbrain.locks.stores.postgres.statements import setting_name
from splitbrain.locks.stores.postgres.states import Action
from splitbrain.locks.stores.postgres.wire import Message

_REPORT = "SB000"
_CANCELLED = "57014"
_INTERRUPTIONS = {
    Action.CANCEL: wire.error(_CANCELLED, "canceling statement due to user request"),
    Action.LOCK_TIMEOUT: wire.error("55P03", "canceling statement due to lock timeout"),
    Action.STATEMENT_TIMEOUT: wire.error(
        _CANCELLED, "canceling statement due to statement timeout"
    ),
}
#: The errors that the user's own server would not give, by the starts of their codes.
_PROBLEMS = {
    (
        "42501",
    ): "needs a privilege, or a result that differs between runs ({}): remove the statement"
    " from the checked code",
    ("3F000", "42P01"): "needs more than the store has ({}): create it in Postgres(schema)",
    ("08", "26", "34", "53", "58", "XX"): "gets an error that is not simulated ({})",
}


def separate(replies: Sequence[Message]) -> tuple[list[Message], list[list[str]]]:
    """The replies for the client, and the reports. Raises UnsupportedError."""
    kept = []
    reports = []
    for reply in replies:
        fields = wire.fields(reply) if reply.kind in (wire.ERROR, wire.NOTICE) else {}
        if fields.get("C") == _REPORT:
            reports.append(json.loads(fields["M"]))
            _check_report(*reports[-1])
            continue
        if reply.kind == wire.ERROR:
            _check_error(fields["C"], fields["M"])
        kept.append(reply)
    return kept, reports


def _check_report(kind: str, *details: str) -> None:
    if kind == "refusal":
        raise UnsupportedError(details[0])
    if kind == "caught":
        _check_error(*details)
    if kind == "setting":
        setting_name(details[0] or "")


def _check_error(code: str, text: str) -> None:
    for codes, problem in _PROBLEMS.items():
        if code.startswith(codes):
            raise UnsupportedError(problem.format(text))


def interrupted(replies: Sequence[Message], cause: Action) -> list[Message]:
    """The replies of a cancelled request, with the error of its cause. Raises UnsupportedError."""
    errors = [wire.fields(each) for each in replies if each.kind == wire.ERROR]
    stack = errors[0].get("W", "") if errors else ""
    # A handler in the user's function could catch a real lock timeout, but not our cancellation.
    may_be_caught = stack.count("PL/pgSQL function") > stack.count("PL/pgSQL function pg_advisory")
    if [each["C"] for each in errors] != [_CANCELLED] or (
        may_be_caught and cause is Action.LOCK_TIMEOUT
    ):
        raise UnsupportedError(
            "has a timeout inside a function, which is not simulated: take the lock from the client"
        )
    return [_INTERRUPTIONS[cause] if each.kind == wire.ERROR else each for each in replies]
