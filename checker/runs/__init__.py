"""Runs of a model: recording, replay, stepping, and validation of logs."""
