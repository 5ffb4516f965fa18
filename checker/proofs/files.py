"""Reads and writes proof files, and exports obligations in SMT-LIB.

A proof file is JSON. Only its lemmas are used; its other keys are notes for readers. Version 1 has
the lemmas that inference finds, and version 2 a written proof.
"""

import json
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import Any

import z3

from splitbrain.errors import UsageError
from splitbrain.proofs.result import Scope
from splitbrain.proofs.trusted.formulas import (
    WrittenLemma,
    WrittenProof,
    parse_definition,
    parse_formula,
)
from splitbrain.proofs.trusted.lemmas import Lemma, LemmaError, parse
from splitbrain.proofs.trusted.logic import Expr
from splitbrain.spec.protocol import Protocol

FORMAT = "splitbrain-proof"
INFERRED_VERSION = 1
WRITTEN_VERSION = 2
SHIPPED = Path(__file__).with_name("shipped")
_MAX_BYTES = 1 << 20
#: The content of a proof file.
Lemmas = list[Lemma] | WrittenProof


def proof_text(model: Protocol, property: str, scope: Scope, lemmas: Lemmas) -> str:
    """Return the content of a proof file."""
    document: dict[str, Any] = {
        "format": FORMAT,
        "version": WRITTEN_VERSION if isinstance(lemmas, WrittenProof) else INFERRED_VERSION,
        "model": type(model).__name__,
        "property": property,
        "covers": scope.covers,
        "excludes": scope.excludes,
    }
    if isinstance(lemmas, WrittenProof):
        document["definitions"] = [definition.text for definition in lemmas.definitions]
        document["lemmas"] = [
            {"name": lemma.name, "formula": lemma.text, "uses": lemma.uses}
            for lemma in lemmas.lemmas
        ]
        document["conclusion_uses"] = lemmas.conclusion_uses
    else:
        document["lemmas"] = [str(lemma) for lemma in lemmas]
    return json.dumps(document, indent=2) + "\n"


def read_lemmas(path: Path) -> Lemmas:
    """Return the lemmas of a proof file. Raises UsageError."""
    document = _document(path)
    if document["version"] == WRITTEN_VERSION:
        return _written_proof(path, document)
    texts = enumerate(_strings(str(path), document, "lemmas"), 1)
    return [_parsed(f"{path}: lemma {number}", parse, text) for number, text in texts]


def _document(path: Path) -> dict[str, Any]:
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
    version = document.get("version")
    if type(version) is not int or version not in (INFERRED_VERSION, WRITTEN_VERSION):
        raise UsageError(
            f"{path}: this release reads only version {INFERRED_VERSION} and version"
            f" {WRITTEN_VERSION} of proof files"
        )
    return document


def _written_proof(path: Path, document: dict[str, Any]) -> WrittenProof:
    texts = enumerate(_strings(str(path), {"definitions": []} | document, "definitions"), 1)
    definitions = [_parsed(f"{path}: definition {at}", parse_definition, t) for at, t in texts]
    entries = document.get("lemmas")
    if not isinstance(entries, list) or not all(isinstance(entry, dict) for entry in entries):
        raise UsageError(
            f'{path}: in version {WRITTEN_VERSION}, "lemmas" must be a list of objects'
        )
    lemmas = []
    for number, entry in enumerate(entries, 1):
        where = f"{path}: lemma {number}"
        name = entry.get("name")
        text = entry.get("formula")
        if not isinstance(name, str) or not isinstance(text, str):
            raise UsageError(f'{where}: "name" and "formula" must be strings')
        uses = _strings(where, {"uses": []} | entry, "uses")
        lemmas.append(WrittenLemma(name, text, _parsed(where, parse_formula, text), uses))
    conclusion_uses = _strings(str(path), document, "conclusion_uses")
    return WrittenProof(tuple(definitions), tuple(lemmas), conclusion_uses)


def _strings(where: str, entry: dict[str, Any], key: str) -> tuple[str, ...]:
    texts = entry.get(key)
    if not isinstance(texts, list) or not all(isinstance(text, str) for text in texts):
        raise UsageError(f'{where}: "{key}" must be a list of strings')
    return tuple(texts)


def _parsed[T](where: str, parser: Callable[[str], T], text: str) -> T:
    try:
        return parser(text)
    except LemmaError as error:
        raise UsageError(f"{where}: {error}") from error
    except RecursionError as error:
        raise UsageError(f"{where}: it is nested too deeply") from error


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


def smtlib_text(problems: Iterable[tuple[str, list[Expr]]]) -> str:
    """Return a script of problems, each given with its title. A solver must answer unsat to each."""
    scripts = []
    for title, formulas in problems:
        solver = z3.Solver()
        solver.add(*formulas)
        comment = json.dumps(title)
        scripts.append(f"; {comment}\n(set-logic ALL)\n{solver.sexpr()}(check-sat)\n(reset)\n")
    return "".join(scripts)
