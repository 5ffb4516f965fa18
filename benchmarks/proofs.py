"""Measures how reliably and how fast `splitbrain prove` finds each proof.

    python -m benchmarks.proofs                   # ten seeds for each proof
    python -m benchmarks.proofs --seeds 0 --cvc5  # one seed, confirmed by a second solver
    python -m benchmarks.proofs --seeds 0 --write # replace the shipped proof files

Run it from the root of the repository. Times are CPU seconds of the whole call of `prove`.
"""

import sys
from collections import Counter
from pathlib import Path
from time import process_time
from typing import Any, NamedTuple

import click

from splitbrain.loading.registry import find
from splitbrain.proofs import prove
from splitbrain.proofs.files import SHIPPED


class Case(NamedTuple):
    """A proof, and the file that stores its lemmas."""

    model: str
    property: str
    file: Path
    parameters: dict[str, Any]
    world: dict[str, Any]


def _shipped(model: str, property: str = "election_safety", suffix: str = "") -> Case:
    return Case(model, property, SHIPPED / f"{model}.{property}{suffix}.proof", {}, {})


#: The proofs whose lemmas are inferred.
CASES = {
    "majority-vote": Case(
        "examples/majority_vote.py", "one_leader", Path("examples/majority_vote.proof"), {}, {}
    ),
    "bully-election": _shipped("bully-election"),
    "raft-election": _shipped("raft-election"),
    "two-phase-commit": _shipped("two-phase-commit", "consistent"),
    "raft": _shipped("raft"),
    "kraft": _shipped("kraft"),
    "raft-vote-record": _shipped("raft-vote-record"),
    "raft-write-back": _shipped("raft", suffix=".write-back")._replace(
        world={"storage": "write-back"}
    ),
    "raft-pre-vote": _shipped("raft", suffix="+pre-vote")._replace(parameters={"pre_vote": True}),
}
#: The proofs with written lemmas.
OTHER_CASES = {
    "paxos": _shipped("paxos", "agreement"),
    "paxos-3-proposers": _shipped("paxos", "agreement")._replace(parameters={"proposers": 3}),
}
#: The most CPU seconds that a successful run may take.
TARGET = 60
#: The strategies that cvc5 tries in turn, until one decides a problem.
CVC5_OPTIONS = (
    {"rlimit-per": "100000"},
    {"rlimit-per": "1000000", "enum-inst-interleave": "true"},
    {"rlimit-per": "2000000", "decision": "internal"},
    {"rlimit-per": "2000000"},
)


class _TooSlowError(Exception):
    pass


def cvc5_answers(script: str) -> Counter[str]:
    """Count cvc5's answers to the problems of an exported script."""
    answers: Counter[str] = Counter()
    for problem in script.split("(reset)\n")[:-1]:
        for options in CVC5_OPTIONS:
            answer = _cvc5_answer(problem, options)
            if not answer.startswith("unknown"):
                break
        answers[answer] += 1
    return answers


def _cvc5_answer(problem: str, options: dict[str, str]) -> str:
    import cvc5

    solver = cvc5.Solver(cvc5.TermManager())
    solver.setOption("full-saturate-quant", "true")
    for name, value in options.items():
        solver.setOption(name, value)
    parser = cvc5.InputParser(solver)
    parser.setStringInput(cvc5.InputLanguage.SMT_LIB_2_6, problem, "obligation")
    answer = ""
    while not (command := parser.nextCommand()).isNull():
        answer = command.invoke(solver, parser.getSymbolManager())
    return answer.strip()


def run(name: str, seed: int, confirm: bool, write: bool) -> bool:
    """Run one proof, print a line about it, and return whether it succeeded."""
    case = (CASES | OTHER_CASES)[name]
    is_inferred = name in CASES
    started = process_time()

    def stop_if_slow(status: str) -> None:
        if process_time() - started > TARGET:
            raise _TooSlowError(status)

    model = find(case.model).protocol(**case.parameters)
    try:
        report = prove(
            model, case.property, infer=is_inferred, seed=seed, progress=stop_if_slow, **case.world
        )
    except _TooSlowError as error:
        print(f"{name} seed {seed}: stopped after {TARGET} s while {error}", flush=True)
        return False
    line = f"{name} seed {seed}: {report.verdict} in {process_time() - started:.1f} s"
    if report.proof is None or report.smtlib is None:
        print(f"{line}: {report.reason}", flush=True)
        return False
    line += f", {len(report.lemmas)} lemmas, {report.obligations} obligations"
    answers = cvc5_answers(report.smtlib) if confirm else Counter()
    print(f"{line}; cvc5: {dict(answers)}" if confirm else line, flush=True)
    if write and is_inferred:
        case.file.write_text(report.proof, encoding="utf-8", newline="\n")
    return answers.keys() <= {"unsat"}


@click.command(help=__doc__)
@click.argument("names", nargs=-1, type=click.Choice([*CASES, *OTHER_CASES]))
@click.option("--seeds", default="0,1,2,3,4,5,6,7,8,9", help="The seeds, separated by commas.")
@click.option("--cvc5", "confirm", is_flag=True, help="Check the exported obligations with cvc5.")
@click.option("--write", is_flag=True, help="Write each proof to its file.")
def main(names: tuple[str, ...], seeds: str, confirm: bool, write: bool) -> None:
    """Run the benchmark, and exit with 1 if any run failed."""
    chosen = names or (*CASES, *OTHER_CASES)
    runs = [(name, int(seed)) for seed in seeds.split(",") for name in chosen]
    failures = sum(not run(name, seed, confirm, write) for name, seed in runs)
    print(f"{len(runs) - failures} of {len(runs)} runs succeeded")
    sys.exit(bool(failures))


if __name__ == "__main__":
    main()
