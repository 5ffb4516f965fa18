"""Tests that a default hunt could find the faults: `python -m benchmarks.recall.witnesses SET`.

A witness is a scripted run, `scripted_runs/SET/FAULT.trace`. It is valid if it stays within the hunt's
scope, violates its property with the fault, and would count as a finding. Only the total is printed
for the set-aside faults.
"""

import argparse
import os
from pathlib import Path
from typing import Any
from unittest.mock import patch

from benchmarks.recall.attempts import COUNTED, without_fault
from benchmarks.recall.drivers import build
from benchmarks.recall.faults import VARIABLE, Fault, read_faults
from benchmarks.tools import ROOT
from splitbrain.checks.planner import requested_plan
from splitbrain.loading.registry import Model, find
from splitbrain.runs.rerun import rerun
from splitbrain.runs.stored import plan_of
from splitbrain.search.request import SearchRequest
from splitbrain.traces.formats.schedule import Schedule, load

RUNS = Path(__file__).with_name("scripted_runs")


def outside_scope(schedule: Schedule, model: Model) -> list[str]:
    """The parameters and budgets of a run with a value that the default hunt does not use."""
    request = SearchRequest(search="hunt")
    hunt = requested_plan(model, model.build({}), request, {}, (), all_properties=False)
    defaults = hunt.parameters() | hunt.scope()
    stored = plan_of(schedule, model)
    bounds, budgets = hunt.subject.hunt_scope(()) or ({}, {})
    allowed: dict[str, Any] = {
        name: range(most + 1) for name, most in {**bounds, **budgets}.items()
    }
    allowed |= hunt.options
    return [
        name
        for name, value in (stored.parameters() | stored.scope()).items()
        if value not in allowed.get(name, [defaults.get(name)])
    ]


def objection(fault: Fault, schedule: Schedule, model: Model) -> str:
    """Why a run is not a valid witness of a fault, or "" if it is one."""
    with patch.dict(os.environ, {VARIABLE: fault.name}):
        trace, outcome = rerun(schedule, model)
    if trace is None or not outcome.ok:
        return f"shows no violation with the fault: {outcome.why}"
    control_outcome = without_fault(trace, model, fault.library)
    if control_outcome not in COUNTED:
        return f"shows a violation that {control_outcome}"
    if names := outside_scope(schedule, model):
        return f"shows the harm, but the default hunt differs in {', '.join(names)}"
    return ""


def main() -> None:
    """Build the drivers, replay the witnesses, and print how many are valid."""
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("set", choices=["tuning", "set-aside"])
    add("--builds", type=Path, default=ROOT / "build/recall", help="the folder for the drivers")
    args = parser.parse_args()

    faults = read_faults(args.set)
    paths = {path.stem: path for path in (RUNS / args.set).glob("*.trace")}
    scripted = [fault for fault in faults if fault.name in paths]
    folders = {
        library: build(library, faults, ROOT, args.builds.resolve())
        for library in {fault.library for fault in scripted}
    }
    valid_count = 0
    for fault in scripted:
        model = find(str(folders[fault.library] / fault.adapter))
        schedule = load(paths[fault.name].read_text("utf-8"))
        problem = objection(fault, schedule, model)
        if not problem:
            valid_count += 1
        if args.set == "tuning":
            print(f"{fault.name}: {problem or 'valid'}", flush=True)
    print(f"{len(faults)} faults, {len(scripted)} witnesses, {valid_count} valid")


if __name__ == "__main__":
    main()
