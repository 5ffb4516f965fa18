from collections.abc import Iterable
from typing import Any

from attrs import field, frozen

from splitbrain.properties.views.commits import CommitView
from splitbrain.properties.views.leaders import LeaderView
from splitbrain.spec.values import Id

def _as_log(value: Iterable[tuple[int, Any]] | None) -> tuple[tuple[int, Any], ...] | None: ...
def _as_match(value: Iterable[tuple[Id | str, int]]) -> frozenset[tuple[Id, int]]: ...

@frozen(kw_only=True, cache_hash=True, slots=False)
class LogView(LeaderView, CommitView):
    log: tuple[tuple[int, Any], ...] | None = field(default=None, converter=_as_log)

@frozen(kw_only=True, cache_hash=True, slots=False)
class ReplicaView(LogView):
    match: frozenset[tuple[Id, int]] = field(default=frozenset(), converter=_as_match)
