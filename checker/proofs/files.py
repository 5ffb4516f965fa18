"""Reads and writes proof files, and exports obligations in SMT-LIB.

A proof file is JSON. Only its lemmas are used; its other keys are notes for readers.
"""

import json
from collections.abc import Iterator, Sequence
from pathlib import Path

import z3

from splitbrain.errors import UsageError
from splitbrain.proofs.result import Scope
from splitbrain.proofs.trusted.lemmas import Lemma, LemmaError, parse
from splitbrain.proofs.trusted.obligations import Verification
from splitbrain.spec.protocol import Protocol

FORMAT = "splitbrain-proof"
VERSION = 1
SHIPPED = Path(__file__).with_name("shipped")
_MAX_BYTES = 1 << 20


def proof_text(model: Protocol, property: str, scope: Scope, lemmas: Sequence[Lemma]) -> str:
    """Return the content of a proof file."""
    document = {
        "format": FORMAT,
        "version": VERSION,
        "model": type(model).__name__,
        "property": property,
        "covers": scope.covers,
        "excludes": scope.excludes,
        "lemmas": [str(lemma) for lemma in lemmas],
    }
    return json.dumps(document, indent=2) + "\n"


def read_lemmas(path: Path) -> list[Lemma]:
    """Return the lemmas of a proof file. Raises UsageError."""
    try:
        with path.open("rb") as file:
            content = file.read(_MAX_BYTES + 1)
        if len(content) > _MAX_BYTES:
            raise UsageError(f"{path}: a proof file has at most {_MAX_BYTES:,} bytes")
        document = json.loads(content.decode("utf-8-sig"))
    except OSError as error:
        raise UsageError(f"{path}: cannot be read: {error.strerror}") from error
    except json.JSONDecodeError as error:
        raise UsageError(f"{path}:{error.lineno}: not a proof file: {error.msg}") from error
    except (ValueError, RecursionError) as error:
        raise UsageError(f"{path}: not a proof file: it is not JSON in UTF-8") from error
    if not isinstance(document, dict) or document.get("format") != FORMAT:
        raise UsageError(f'{path}: not a proof file: it lacks "format": "{FORMAT}"')
    if type(document.get("version")) is not int or document["version"] != VERSION:
        raise UsageError(f"{path}: this release reads only version {VERSION} of proof files")
    texts = document.get("lemmas")
    if not isinstance(texts, list) or not all(isinstance(text, str) for text in texts):
        raise UsageError(f'{path}: "lemmas" must be a list of strings')
    lemmas = []
    for number, text in enumerate(texts, 1):
        try:
            lemmas.append(parse(text))
        except LemmaError as error:
            raise UsageError(f"{path}: lemma {number}: {error}") from error
    return lemmas


def shipped_proofs(model: Protocol, property: str, write_back: bool) -> Iterator[Path]:
    """Yield the shipped proof files of the model's class, and then of its base classes."""
    suffix = ".write-back" if write_back else ""
    for cls in type(model).__mro__:
        if cls.__module__.startswith("splitbrain.models."):
            name = f"{cls.__module__.split('.')[2].replace('_', '-')}.{property}{suffix}"
            # `NAME+VARIANT.proof` is for other values of the parameters.
            paths = [
                path for path in SHIPPED.glob("*.proof") if path.stem.partition("+")[0] == name
            ]
            yield from sorted(paths, key=lambda path: path.stem)


def smtlib_text(verification: Verification, property: str) -> str:
    """Return a script with one problem for each obligation. A solver must answer unsat to each."""
    problems = []
    for obligation, formulas in verification.queries:
        solver = z3.Solver()
        solver.add(*formulas)
        claim = obligation.claim.lemma or property
        step = obligation.step
        title = json.dumps(f"{step.name if step else 'initial state'}: {claim}")
        problems.append(f"; {title}\n(set-logic ALL)\n{solver.sexpr()}(check-sat)\n(reset)\n")
    return "".join(problems)
