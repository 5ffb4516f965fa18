"""Substitutes for `logging`. No record reaches a handler, which may lead to a file or a server."""

import logging
import sys
from typing import Any

from splitbrain.locks.rules import RECORDED_LOGS
from splitbrain.locks.runtime.exceptions import first_line, summary
from splitbrain.locks.runtime.process import Process


def is_enabled_for(process: Process, logger: logging.Logger, level: int) -> bool:
    """`Logger.isEnabledFor`."""
    return RECORDED_LOGS.is_in(process.rules) and level >= logging.WARNING


def add_handler(process: Process, logger: logging.Logger, handler: logging.Handler) -> None:
    """`Logger.addHandler`. The loggers are shared, and would collect a handler from each process."""
    process.override(logger, "handlers", [*logger.handlers, handler])


def log(
    process: Process,
    logger: logging.Logger,
    level: int,
    msg: object,
    args: Any,
    exc_info: Any = None,
    *others: Any,
    **options: Any,
) -> None:
    """`Logger._log`."""
    text = first_line(_message(msg, args))
    error = _exception(exc_info)
    if error is not None:
        text = f"{text}: {summary(error)}"
    process.log(text)


def _message(template: object, args: Any) -> str:
    try:
        return logging.LogRecord("", 0, "", 0, template, args, None).getMessage()
    except Exception:
        # A real handler does not pass a formatting error to its caller either.
        return template if isinstance(template, str) else type(template).__name__


def _exception(exc_info: Any) -> BaseException | None:
    if isinstance(exc_info, tuple):
        exc_info = exc_info[1]
    if isinstance(exc_info, BaseException):
        return exc_info
    return sys.exception() if exc_info else None
