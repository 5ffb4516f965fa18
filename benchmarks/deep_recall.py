"""The share of faulty variants that `check --deep` finds: `python -m benchmarks.deep_recall SET`.

A variant gets the settings of its catalogue row, but not its bounds, faults or property. A finding
counts only if the control does not have it. Never tune on the set-aside families. With `shipped`, it
checks every installed model instead, and lists those that do not pass.
"""

import argparse
import json
import shlex
import subprocess
import sys
from collections.abc import Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from typing import Any, NamedTuple

from splitbrain.catalogue.catalogue import model_of_bug, read
from splitbrain.loading.registry import installed
from splitbrain.spec.knobs import value_text

#: The families were dealt out by size, each to the half that had fewer variants so far.
TUNING = ("raft", "zab", "paxos", "multi-paxos", "etcd", "bully", "rocketmq")
#: The time for the control to repeat a finding, several times what the deep check spent on it.
CONTROL_SECONDS = 6


class Variant(NamedTuple):
    """The arguments of `check` for a faulty variant, and for its control."""

    name: str
    model: str
    settings: Mapping[str, Any]
    control: str
    control_settings: Mapping[str, Any]


def variants(*, tuning: bool) -> Iterator[Variant]:
    """The rows with a faulty class, in one half of the families."""
    for model in installed():
        if model.name.startswith(TUNING) != tuning:
            continue
        catalogue = read(model)
        for bug in catalogue.bugs:
            if not bug.variant:
                continue
            faulty = model_of_bug(model, bug)
            knobs = {faulty.knob(name): value for name, value in bug.set.items()}
            settings = {knob.name: value for knob, value in knobs.items() if not knob.bounds}
            control = model_of_bug(model, bug, control=True)
            changes = {control.knob(name).name: value for name, value in bug.control.items()}
            yield Variant(catalogue.full_name(bug), faulty.name, settings, control.name, changes)


def check(*arguments: str) -> dict[str, Any]:
    """The JSON result of `splitbrain check` on one core."""
    command = [sys.executable, "-m", "splitbrain", "check", *arguments, "--json"]
    output = subprocess.run([*command, "--workers", "1"], capture_output=True, check=False).stdout
    result: dict[str, Any] = json.loads(output)
    return result


def assignments(settings: Mapping[str, Any]) -> list[str]:
    """The options for these parameters."""
    pairs = (("--set", f"{name}={value_text(value)}") for name, value in settings.items())
    return [word for pair in pairs for word in pair]


def control_avoids(variant: Variant, command: str) -> bool:
    """Whether the control passes the command of a finding, as far as a short search shows."""
    _, _, _, *words = shlex.split(command)
    kept: list[str] = []
    for word in words:
        if word.partition("=")[0] in variant.control_settings and kept[-1:] == ["--set"]:
            kept.pop()
        else:
            kept.append(word)
    options = [*kept, *assignments(variant.control_settings), "--time-limit", str(CONTROL_SECONDS)]
    return check(variant.control, *options)["exit_code"] in (0, 20, 21)


class Score(NamedTuple):
    """Whether the plain check finds the bug of a variant, and whether the deep check does."""

    is_plain: bool
    is_found: bool
    #: Whether the model refuses the settings, or the control fails the plain check too.
    is_masked: bool


def measure(variant: Variant) -> Score:
    """Run the deep check on a variant."""
    result = check(variant.model, *assignments(variant.settings), "--deep")
    findings = result.get("findings", [])
    counted = [f for f in findings if not f["limit"] and control_avoids(variant, f["command"])]
    # The first row is the plain check.
    ends_at_once = "rows" not in result or result["rows"][0]["grade"] == "bug"
    how = counted[0]["summary"] if counted else f"missed: {result.get('conclusion', result)}"
    print(f"{variant.name}: {how}", flush=True)
    return Score(bool(counted) and ends_at_once, bool(counted), not counted and ends_at_once)


def alarm(name: str) -> str:
    """Why an installed model does not pass; "" if it does."""
    result = check(name, "--deep")
    print(f"{name}: {result.get('verdict')}. {result.get('conclusion', result)}", flush=True)
    return name if result["exit_code"] else ""


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("set", choices=["tuning", "set-aside", "shipped"])
    parser.add_argument("names", nargs="*", help="only these rows or models")
    parser.add_argument("--jobs", type=int, default=2)
    args = parser.parse_args()
    with ThreadPoolExecutor(args.jobs) as pool:
        if args.set == "shipped":
            names = args.names or [model.name for model in installed()]
            failed = [name for name in pool.map(alarm, names) if name]
            print(f"{len(names) - len(failed)} of {len(names)} pass; the others: {failed}")
            return
        rows = variants(tuning=args.set == "tuning")
        results = [*pool.map(measure, (v for v in rows if v.name in args.names or not args.names))]
    plain, deep, masked = map(sum, zip(*results, strict=True))
    print(f"of {len(results)} variants, the plain check finds {plain} and the deep check {deep}")
    print(f"in {masked} of the others, the settings are refused or fail in the control too")


if __name__ == "__main__":
    main()
