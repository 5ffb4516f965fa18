"""Runs ordinary Python code as a deterministic function of times and replies."""

from splitbrain.locks.extra import require

require("greenlet")
