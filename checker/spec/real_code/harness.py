"""The rules under which real code runs. A trace stores them, so that it replays in later releases."""

from typing import Any, Literal

import attrs

from splitbrain.spec.real_code.view_forms import ViewForm

#: The version of the recovery phase that new hunts use.
NEWEST_RECOVERY = 4
#: The version of the rules under which new checks run a lock.
NEWEST_LOCKS = 4


@attrs.frozen
class Harness:
    """How splitbrain runs real code. The defaults are the rules of the first release that ran it."""

    #: "repeated": a node draws the same random numbers in every event, so its generator is not state.
    #: "varied": each node has one generator, which continues across events and restarts.
    random: Literal["repeated", "varied"] = "repeated"
    #: The version of the recovery phase. A trace does not store the steps of that phase.
    recovery: int = 1
    #: The version of the processes and choices of a lock. A trace stores only the choices taken.
    locks: int = 1
    #: How views are converted. No trace stores this, so a replay may try several forms.
    view_form: ViewForm = attrs.Factory(ViewForm)

    def stored(self) -> dict[str, Any]:
        """The value of `harness` in a trace file. It is empty for the defaults."""
        if self.locks > 1:
            return {"locks": self.locks}
        if self == Harness(view_form=self.view_form):
            return {}
        return {"random": self.random, "recovery": self.recovery}
