"""Ranks catalogued bugs by the terms of a query that they have. A rare term counts for more."""

import re
from collections.abc import Sequence
from functools import cache
from math import log

from attrs import frozen

from splitbrain.catalogue.words import words_of

_SYNONYMS = {"master": "leader", "primary": "leader", "response": "reply", "answer": "reply"}
_ENDING = re.compile(r"(?<=\w{3})(?:ie[sd]|e[sd]|ing|ions?|i[sz]ed|[sey])$")
#: A term in a title or a symptom counts this many times.
_TITLE_WEIGHT = 2


@frozen
class Document:
    """What a bug is found by."""

    title: str
    #: All that describes it, including the title.
    text: str
    symptoms: set[str]


@frozen
class Match:
    """How well a document fits a query."""

    score: float
    #: The terms that it lacks.
    missing: tuple[str, ...]

    def is_close(self, terms: set[str], symptoms: set[str]) -> bool:
        """Whether the document has one of a query's symptoms, or half of all its terms."""
        has_half = self.score > 0 and 2 * len(self.missing) <= len(terms)
        return has_half or bool(symptoms.difference(self.missing))


def score(documents: Sequence[Document], symptoms: set[str], words: Sequence[str]) -> list[Match]:
    """Return the match of each document."""
    table = [_weights(document, symptoms, words) for document in documents]
    rarity = {}
    for term in (*symptoms, *words):
        frequency = sum(weights[term] > 0 for weights in table)
        rarity[term] = log(1 + len(table) / max(frequency, 1))
    found = []
    for weights in table:
        total = sum(weight * rarity[term] for term, weight in weights.items())
        found.append(Match(total, tuple(term for term in weights if not weights[term])))
    return found


def _weights(document: Document, symptoms: set[str], words: Sequence[str]) -> dict[str, int]:
    weights = dict.fromkeys((*sorted(symptoms), *words), 0)
    for text, weight in ((document.text, 1), (document.title, _TITLE_WEIGHT)):
        stems = {*map(_stem, words_of(text))}
        weights |= {word: weight for word in words if _stem(word) in stems}
    return weights | dict.fromkeys(symptoms & document.symptoms, _TITLE_WEIGHT)


@cache
def _stem(word: str) -> str:
    return _ENDING.sub("", _SYNONYMS.get(word.removesuffix("s"), word))
