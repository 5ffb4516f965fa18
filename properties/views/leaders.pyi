from attrs import field, frozen

from splitbrain.properties.views.processes import ProcessView, as_optional_id
from splitbrain.spec.values import Id

@frozen(kw_only=True, cache_hash=True, slots=False)
class LeaderView(ProcessView):
    leads: bool = False
    term: int | None = None
    follows: Id | None = field(default=None, converter=as_optional_id)
    voted: Id | None = field(default=None, converter=as_optional_id)
    voted_in: int | None = None
    member: bool = True
