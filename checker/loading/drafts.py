"""Lists all the errors of a model that has failed with one, as a compiler does."""

import re
from contextlib import suppress
from pathlib import Path

from splitbrain.errors import ConnectionAtLoadError, ModelError, SplitbrainError
from splitbrain.loading.blame import located_message
from splitbrain.loading.lint import errors_in, unreceived
from splitbrain.loading.registry import check_class, unchecked_models
from splitbrain.loading.resuming import Resumed, failed_frame
from splitbrain.spec.parameters import check_overrides
from splitbrain.spec.protocol import Protocol, handlers


class _Collector:
    """An `Attempt` that notes each error, so that the next check runs."""

    def __init__(self) -> None:
        self.messages: list[str] = []

    def __enter__(self) -> None:
        pass

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> bool:
        if isinstance(error, ModelError):
            self.messages.append(located_message(error))
        # A check that relies on an earlier one may fail in any way, and must not hide its error.
        return isinstance(error, Exception)


def draft_errors(name: str, first: ModelError | None) -> list[str]:
    """The message of the first error, and then those of the others in line order.

    name: the model as the command line names it. Only a user's file is searched.
    """
    messages = [located_message(first)] if first else []
    cause = first.__cause__ if first else None
    match = re.fullmatch(r"(.*\.py)(?::(\w+))?", name)
    # Code that has tried to reach a server does not run again.
    if match is None or isinstance(first, ConnectionAtLoadError):
        return messages
    path = Path(match[1])
    resumed = None
    if cause and (failed := failed_frame(path, cause)):
        frame, line = failed
        resumed = Resumed(path, frame)
        resumed.run(line, cause)
        messages = resumed.errors
    # A file with a syntax error has no models.
    with suppress(SplitbrainError):
        for model in unchecked_models(resumed.module if resumed else path):
            if match[2] in (None, model.__name__):
                messages += _model_errors(model, is_whole=not (resumed and resumed.lacks_method))
    known = messages[:1] if first else []
    # One error can be placed at a class or at its member.
    repeated = {_text(message) for message in known}
    others = {message for message in messages if _text(message) not in repeated}
    if known and _is_restated(known[0], others):
        known = []
    return [*known, *sorted(others, key=_position)]


def _model_errors(model: type[Protocol], *, is_whole: bool) -> list[str]:
    collector = _Collector()
    with collector:
        check_overrides(model)
    with collector:
        check_class(model, collector)
        table = handlers(model, collector)
        findings = [*errors_in(model, table)]
        # A handler with an error is missing from the table.
        with suppress(ModelError):
            if is_whole:
                findings += unreceived(model, handlers(model))
        collector.messages += [f"{each.file}:{each.line}: {each.text}" for each in findings]
    return collector.messages


def _is_restated(message: str, others: set[str]) -> bool:
    """Whether others give each cause of this error, at the line that must change."""
    texts = tuple(map(_text, others))
    return all(cause.endswith(texts) for cause in message.split("; "))


def _text(message: str) -> str:
    return message.partition(": ")[2] or message


def _position(message: str) -> tuple[str, int, str]:
    file, _, line = message.partition(": ")[0].rpartition(":")
    return file, int(line) if line.isdecimal() else 0, message
