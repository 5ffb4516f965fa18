"""Builds edited copies of models, and runs the trusted core on them without any sampling."""

import importlib.util
import sys
from itertools import count
from pathlib import Path
from types import ModuleType

from splitbrain import Protocol
from splitbrain.proofs import RefusedError
from splitbrain.proofs.files import SHIPPED, read_lemmas
from splitbrain.proofs.trusted.encoding import encode
from splitbrain.proofs.trusted.lemmas import LemmaError
from splitbrain.proofs.trusted.meaning import formula_of
from splitbrain.proofs.trusted.obligations import verify
from tests.support.places import ROOT

EXAMPLE = ROOT / "examples/majority_vote.py"
EXAMPLE_PROOF = ROOT / "examples/majority_vote.proof"
_serial = count()


def load(folder: Path, text: str) -> ModuleType:
    """Import source text from a new file."""
    name = f"proof_subject_{next(_serial)}"
    path = folder / f"{name}.py"
    path.write_text(text, encoding="utf-8")
    spec = importlib.util.spec_from_file_location(name, path)
    module = sys.modules[name] = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


def edited(path: Path, edits: dict[str, str]) -> str:
    """Return a file's text, with each key replaced in the one place where it occurs."""
    text = path.read_text(encoding="utf-8")
    for old, new in edits.items():
        assert text.count(old) == 1, old
        text = text.replace(old, new)
    return text


def invariant_of(model: Protocol, name: str):
    return next(each for each in model.properties if each.name == name)


def core_verdict(model: Protocol, name: str, proof: Path | str, write_back: bool = False) -> str:
    """Return "proved", "refused" or "not proved", using the lemmas of a proof that fit the model."""
    try:
        encoding = encode(model, invariant_of(model, name), write_back)
    except RefusedError:
        return "refused"
    lemmas = []
    for lemma in read_lemmas(SHIPPED / proof):
        try:
            formula_of(lemma, encoding)
        except LemmaError:
            continue
        lemmas.append(lemma)
    return "not proved" if verify(encoding, lemmas).failed else "proved"
