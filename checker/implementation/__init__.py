"""Runs real code as the handlers of a model: see `objects` and `subprocesses`."""
