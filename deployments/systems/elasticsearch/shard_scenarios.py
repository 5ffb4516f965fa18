"""The searches of one shard. A write needs a primary as well as a master."""

from collections.abc import Callable, Iterable, Iterator

from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.scenarios import NotSearched, Question, Search, Violation
from splitbrain.configuration.system import CheckSpec, Values
from splitbrain.systems.elasticsearch.zen_scenarios import faults_of, restarts

MODEL = "elasticsearch-shards"
DOCUMENTS = "acknowledged_documents_survive"
_ALLOCATED = "the_shard_is_allocated"
_RESUMES = "indexing_can_resume"
_RETURNS = "indexing_resumes_after_restart"
Entries = Iterable[Search | NotSearched]


def with_shards(masters: Callable[[Values], Entries], values: Values, documents: bool) -> Entries:
    """Yield the searches of the masters, and one of a shard for each row in which they are available.

    documents: ask for data loss too.
    """
    entries = [*masters(values)]
    yield from entries
    searches = (entry for entry in entries if isinstance(entry, Search) and not entry.advisory)
    rows = dict.fromkeys(entry.scenario for entry in searches if "availability" in entry.properties)
    for row in rows:
        if not values["shard_copies"]:
            parameters = {"nodes": 1, "data_role": False}
            yield Search(row, {"availability": (_ALLOCATED,)}, {}, parameters, model=MODEL)
        elif row != "startup":
            yield _shard(row, values, documents)


def _shard(row: str, values: Values, documents: bool) -> Search:
    copies = values["shard_copies"]
    ephemeral = range(1, min(copies, values["ephemeral_copies"]) + 1)
    faults = {**faults_of(row, values, copies, ephemeral), "requests": 1}
    if row.endswith("-down"):
        faults["crashes"] = copies if row in values["all_copies_fail"].split(",") else 1
    if row == "power-loss":
        faults["storage"] = "write-back"
    asked: dict[Question, tuple[str, ...]] = {"data-loss": (DOCUMENTS,)} if documents else {}
    asked["availability"] = (_RETURNS if restarts(row) else _RESUMES,)
    return Search(row, asked, faults, {"nodes": copies}, model=MODEL)


def explain(spec: CheckSpec, violation: Violation) -> Diagnostic | None:
    """Name the cause if the violation is one of a shard."""
    for applies, rule, parameter, message, fix in _causes(violation):
        if applies and violation.property in (DOCUMENTS, _ALLOCATED, _RESUMES, _RETURNS):
            return Diagnostic(
                f"elasticsearch/{rule}", "error", spec.location(parameter), message, fix
            )
    return None


def _causes(violation: Violation) -> Iterator[tuple[bool, str, str, str, str]]:
    copies = violation.values.get("shard_copies")
    rule = "no-shard-copy"
    lost = "every copy of a shard can be on nodes that restart empty, so its documents are lost"
    empty = violation.property == DOCUMENTS or "disk-lost" in violation.actions
    yield empty, "ephemeral-shards", "ephemeral_copies", lost, ""
    fix = "Give at least two nodes a data role."
    none = "no node has a data role, so no document can be indexed"
    yield copies == 0, rule, "shard_copies", none, fix
    one = "no second data node holds a replica, so no document can be indexed without the first"
    yield copies == 1, rule, "shard_copies", one, fix
    together = "all data nodes can be down together, and no document can be indexed then"
    fix = "Run a data node on another host."
    yield violation.scenario.endswith("-down"), rule, "all_copies_fail", together, fix
    stale = (
        "the only copy of a shard that is in sync is unreachable, and a stale one is never promoted"
    )
    yield True, rule, "shard_copies", stale, ""
