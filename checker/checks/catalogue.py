"""The path of `splitbrain.catalogue.catalogue` up to release 0.3.0."""

from splitbrain.catalogue.catalogue import *  # noqa: F403
