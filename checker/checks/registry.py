"""The path of `splitbrain.loading.registry` up to release 0.3.0."""

from splitbrain.loading.registry import *  # noqa: F403
