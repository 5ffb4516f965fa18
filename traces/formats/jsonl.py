"""Writes a run of real code as JSON lines, which a test in the code's own language can replay."""

import json
from pathlib import Path

from splitbrain.traces.errors import TraceError
from splitbrain.traces.plain import NOTHING
from splitbrain.traces.trace import Trace

SUFFIX = ".jsonl"
VERSION = 1


def dump(trace: Trace, target: Path) -> bytes:
    """A header, and one line for each input of a node. Raises TraceError."""
    if not trace.inputs:
        raise without_inputs(target)
    parameters = {name: None if value == NOTHING else value for name, value in trace.knobs.items()}
    header = {
        "format": "splitbrain-run",
        "version": VERSION,
        "nodes": [line["id"] for line in trace.inputs if line["step"] == 0],
        "parameters": {"nodes": trace.scope["nodes"], **parameters},
        "property": trace.property,
        "message": trace.reason,
    }
    if trace.harness:
        header["harness"] = dict(trace.harness)
    if phase := trace.recovery:
        header["recovery"] = {"core": phase.core, "rounds": phase.rounds, "stage": phase.stage}
    return "".join(f"{json.dumps(line)}\n" for line in (header, *trace.inputs)).encode()


def without_inputs(target: Path | str) -> TraceError:
    """The error for a run that has no wire messages."""
    return TraceError(
        f"{target}: {SUFFIX} holds the wire messages of real code, so it needs a check of an"
        " Implementation or Subprocess, or the replay of its .trace file; otherwise write .json"
    )
