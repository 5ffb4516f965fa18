"""The path of `splitbrain.loading.source_import` up to release 0.3.0."""

from splitbrain.loading.source_import import *  # noqa: F403
