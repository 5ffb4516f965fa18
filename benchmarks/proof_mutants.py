"""Plants faults in Paxos and Zen, and searches for a violation in each mutant that is still proved.

    python -m benchmarks.proof_mutants paxos
    python -m benchmarks.proof_mutants elasticsearch --count 40 --seed 0

Only the translation and the solver decide here, so no ordinary check hides a wrong proof. The command
exits with 1 if a search refutes a proof.
"""

import importlib
import shutil
import sys
from collections import Counter
from collections.abc import Callable
from itertools import count
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory
from typing import Any, NamedTuple

import click

import splitbrain.models
from benchmarks.mutation.faults import Mutation, mutations_of
from splitbrain import Protocol, check
from splitbrain.errors import ModelError
from splitbrain.proofs import RefusedError
from splitbrain.proofs.files import SHIPPED, read_lemmas
from splitbrain.proofs.trusted.encoding import encode
from splitbrain.proofs.trusted.formulas import WrittenProof
from splitbrain.proofs.trusted.lemmas import LemmaError
from splitbrain.proofs.trusted.quiescence import encode_rest, verify_rest
from splitbrain.proofs.trusted.written import verify_written
from splitbrain.properties.consensus import agreement
from splitbrain.properties.election import no_lasting_split_brain

MODELS = Path(splitbrain.models.__file__).parent
#: The state limit of each search.
MAX_STATES = 300_000
_serial = count()


def proves_agreement(model: Protocol) -> bool:
    """Whether the shipped proof of Paxos is valid for a model."""
    proof = read_lemmas(SHIPPED / "paxos.agreement.proof")
    assert isinstance(proof, WrittenProof)
    try:
        encoding = encode(model, agreement, write_back=False, is_extended=True)
        return verify_written(encoding, model, proof, lambda: None).failed is None
    except RefusedError, LemmaError:
        return False


def proves_no_split_brain(model: Protocol) -> bool:
    """Whether no quiescent state of a model has two masters."""
    try:
        encoding = encode_rest(model, no_lasting_split_brain, model.world())
    except RefusedError:
        return False
    return verify_rest(encoding, model.world(), lambda: None).answer == "unsat"


class Subject(NamedTuple):
    """A model, the functions in which faults are planted, and the searches for their effects."""

    class_name: str
    files: tuple[str, ...]
    #: They do not belong to the algorithm.
    spared: tuple[str, ...]
    parameters: dict[str, Any]
    property: str
    proves: Callable[[Protocol], bool]
    #: Further parameters and the faults of each search.
    searches: tuple[tuple[dict[str, Any], dict[str, Any]], ...]


SUBJECTS = {
    "paxos": Subject(
        "Paxos",
        ("model.py",),
        ("quorums", "symmetric", "promises", "initial"),
        {},
        "agreement",
        proves_agreement,
        (({"ballots": 3}, {}), ({"nodes": 2}, {"crashes": 1, "restarts": 1})),
    ),
    "elasticsearch": Subject(
        "Elasticsearch",
        ("model.py", "publishing.py", "rules.py", "node.py"),
        ("_modelled", "_one_per_node", "__attrs_post_init__", "quorum_text", "needed", "on"),
        {"nodes": 3, "minimum_master_nodes": 2},
        "no_lasting_split_brain",
        proves_no_split_brain,
        (({}, {}), ({"established": 1}, {"partitions": 2, "crashes": 1})),
    ),
}


def draw(name: str, number: int, seed: int) -> list[Mutation]:
    """Return some of the faults that can be planted in a model."""
    subject = SUBJECTS[name]
    mutations = [each for file in subject.files for each in mutations_of(MODELS / name, file)]
    mutations = [each for each in mutations if each.function not in subject.spared]
    return Random(seed).sample(mutations, min(number, len(mutations)))


def load_mutant(name: str, mutation: Mutation, folder: Path) -> type[Protocol]:
    """Import a faulty copy of a model. `folder` must be on `sys.path`."""
    package = f"mutant_{next(_serial)}"
    shutil.copytree(MODELS / name, folder / package, ignore=shutil.ignore_patterns("__pycache__"))
    for path in (folder / package).glob("*.py"):
        source = path.read_bytes()
        if path.name == mutation.file:
            source = mutation.planted(source)
        path.write_bytes(source.replace(f"splitbrain.models.{name}".encode(), package.encode()))
    importlib.invalidate_caches()
    cls: type[Protocol] = getattr(
        importlib.import_module(f"{package}.model"), SUBJECTS[name].class_name
    )
    return cls


def judge(name: str, cls: type[Protocol]) -> tuple[bool, bool]:
    """Return whether a model is proved, and whether a search refutes it."""
    subject = SUBJECTS[name]
    is_proved = subject.proves(cls(**subject.parameters))
    for parameters, faults in subject.searches:
        model = cls(**subject.parameters | parameters)
        try:
            result = check(model, properties=[subject.property], max_states=MAX_STATES, **faults)
        except ModelError:
            # A proof excludes the steps in which a model fails.
            continue
        if result.verdicts.get(subject.property) == "violated":
            return is_proved, True
    return is_proved, False


@click.command(help=__doc__)
@click.argument("name", type=click.Choice(list(SUBJECTS)))
@click.option("--count", "number", default=40, help="The most mutants.")
@click.option("--seed", default=0, help="Chooses the faults.")
def main(name: str, number: int, seed: int) -> None:
    """Print a line for each mutant, and the totals."""
    totals: Counter[str] = Counter()
    with TemporaryDirectory() as folder:
        sys.path.insert(0, folder)
        for mutation in draw(name, number, seed):
            is_proved, is_refuted = judge(name, load_mutant(name, mutation, Path(folder)))
            words = (
                "proved" if is_proved else "not proved",
                "refuted" if is_refuted else "not refuted",
            )
            totals[", ".join(words)] += 1
            print(f"{', '.join(words)}: {mutation}", flush=True)
    print(dict(totals))
    sys.exit(bool(totals["proved, refuted"]))


if __name__ == "__main__":
    main()
