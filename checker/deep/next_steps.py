"""Says what the findings of a deep check need, and where the manual explains the choices.

It gives no code: a declaration that answers a finding also hides every bug with the same faults.
"""

from splitbrain.checks.diagnosis.outages import outage_remarks
from splitbrain.deep.space import TrialScope
from splitbrain.deep.table import Table
from splitbrain.search.sources import is_shipped

_CLAIM_SECTION = (
    "The model claims to survive the faults and sizes of this failure. If the algorithm assumes less,"
    ' such as crash-stop, read "What a model tolerates" in docs/authors/deep-check.md.'
)
_VOTERS_SECTION = 'To name the roles that vote, read "Voters" in docs/authors/deep-check.md.'


def next_steps(table: Table) -> list[str]:
    """The sentences after the findings. This calls the model."""
    findings = (*table.failures, *table.blocking_doubts)
    sentences = outage_remarks((each.report, each.result) for each in findings)
    if is_shipped(table.space.model.protocol):
        return sentences
    has_error = any(row.is_error_claimed for row in table.rows)
    if has_error or any(each.scope != TrialScope() for each in table.failures):
        sentences.append(_CLAIM_SECTION)
    if any(each.depends_on_voters for each in table.doubts):
        sentences.append(_VOTERS_SECTION)
    return sentences
