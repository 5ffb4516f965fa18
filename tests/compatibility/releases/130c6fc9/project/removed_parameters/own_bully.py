from attrs import frozen

from splitbrain.models.bully.model import Bully


@frozen
class Own(Bully):
    """A subclass that changes the default of a knob."""

    gen_check: bool = False
