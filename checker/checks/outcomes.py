"""The three ways in which a search ends."""

import attrs

from splitbrain.checks.agenda import Turns
from splitbrain.checks.execution.tally import Tally
from splitbrain.checks.plan import Groups
from splitbrain.checks.report import Report


@attrs.frozen(kw_only=True)
class Outcome:
    #: The totals of the check, with this search.
    tally: Tally
    turns: Turns | None


@attrs.frozen
class Finished(Outcome):
    """The search is confirmed, and has a result for its properties.

    A limit may have ended it, or the end of its turn if it belongs to an attempt.
    """

    report: Report
    #: The properties without a result, because their shortcut has shown nothing.
    left_open: frozenset[str] = frozenset()


@attrs.frozen
class GaveWay(Outcome):
    """The pace or a lack of memory has ended the search, because another one promises more."""

    report: Report
    #: The processes that seem interchangeable, for the reduced search after a plain one.
    groups: Groups = ()


@attrs.frozen
class Refuted(Outcome):
    """The search has no result. A reduction, guess or shortcut was wrong, or else the model is."""

    error: Exception
    #: Whether the user has seen the progress of its pass.
    is_shown: bool = False
