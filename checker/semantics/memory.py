"""The former location of these functions, from which `splitbrain.cli.audit` imports them."""

from splitbrain.host.memory import obtainable, resident
from splitbrain.host.processors import cores

__all__ = ["cores", "obtainable", "resident"]
