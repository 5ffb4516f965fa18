"""Runs the plain random simulator of benchmarks/peers/etcd_simulator on one fault."""

import json
import os
import subprocess
from typing import Any

from benchmarks.recall.faults import VARIABLE

#: The only library that the simulator drives.
SIMULATED_LIBRARY = "etcd"


def simulate_fault(simulator: str, name: str, seed: int, seconds: float) -> dict[str, Any]:
    """Simulate until a walk fails with the fault and passes without it, or the time ends."""
    findings = []
    found = False
    walks = 0
    cpu_seconds = 0.0
    while not found and cpu_seconds < seconds:
        ran = simulate(simulator, fault=name, seed=seed, first=walks, seconds=seconds - cpu_seconds)
        walks += ran["walks"]
        cpu_seconds += ran["cpu_seconds"]
        if finding := ran["finding"]:
            control = simulate(simulator, seed=seed, first=finding["walk"], walks=1)
            found = control["finding"] is None
            findings.append(finding | {"without_fault": "passes" if found else "persists"})
    cost = {"cpu_seconds": round(cpu_seconds, 1), "walks": walks}
    return {"found": found, **cost, "findings": findings}


def simulate(simulator: str, fault: str = "", **flags: float) -> dict[str, Any]:
    """The output of one run, which ends at its first finding."""
    command = [simulator, *(f"-{flag}={value}" for flag, value in flags.items())]
    environment = os.environ | {VARIABLE: fault}
    ran = subprocess.run(command, env=environment, check=True, capture_output=True, text=True)
    result: dict[str, Any] = json.loads(ran.stdout)
    return result
