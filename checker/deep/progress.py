"""Tells the user what a deep check is doing while it runs."""

from collections.abc import Callable, Iterable
from typing import NamedTuple

from splitbrain.checks.grades import Grade
from splitbrain.deep.findings import DeepFinding
from splitbrain.deep.rows import DeepRow

BASE_ACTIVITY = "the base scope"


class DeepListener(NamedTuple):
    """The functions through which a caller follows a deep check."""

    #: Receives the current activity, such as "pairs: 3 of 20".
    show: Callable[[str], None] = lambda activity: None
    #: Receives the first violation of each property, before the check shrinks that violation.
    announce: Callable[[DeepFinding], None] = lambda finding: None
    #: Receives each row when it is decided, and again if its grade changes.
    show_row: Callable[[DeepRow], None] = lambda row: None


class Progress:
    """Keeps the current activity, and the grade with which the listener last saw each row."""

    def __init__(self, listener: DeepListener) -> None:
        self.listener = listener
        self.activity = BASE_ACTIVITY
        self._shown_grades: dict[DeepRow, Grade] = {}

    def tick(self) -> None:
        """Report the current activity."""
        self.listener.show(self.activity)

    def show_row(self, row: DeepRow) -> None:
        """Report the result of a row so far."""
        self._shown_grades[row] = row.grade
        self.listener.show_row(row)

    def show_decided_rows(self, rows: Iterable[DeepRow]) -> None:
        """Report each decided row whose grade the listener has not seen yet."""
        for row in rows:
            is_decided = row.is_exhausted or row.findings
            if is_decided and self._shown_grades.get(row) is not row.grade:
                self.show_row(row)
