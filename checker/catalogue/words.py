"""Compares texts by whole words, regardless of case and punctuation."""

import re
from functools import lru_cache

_WORD = re.compile(r"[^\W_]+")
_COLOUR = re.compile(r"\x1b\[[\d;]*m")
_CAMEL_CASE = re.compile(r"(?<=[a-z])(?=[A-Z])")


def words_of(text: str) -> list[str]:
    """Return the words and numbers of a text in lower case."""
    return _WORD.findall(_COLOUR.sub("", text).lower())


def has_phrase(text: str, phrase: str) -> bool:
    """Whether a text has the words of a phrase in a row. `...` in the phrase is any text."""
    rest = _spaced(text)
    for part in filter(words_of, phrase.split("...")):
        _, found, after = rest.partition(_spaced(part))
        if not found:
            return False
        rest = f" {after}"
    return bool(words_of(phrase))


def has_term(text: str, term: str) -> bool:
    """Whether a text has a term, which may be inflected there or be a part of a camelCase name."""
    pattern = rf"{_spaced(term).rstrip()}(?:e?[sd]|ing|ions?)? "
    texts = (text, _CAMEL_CASE.sub(" ", text))
    return bool(words_of(term)) and any(re.search(pattern, _spaced(form)) for form in texts)


# A long log is compared with hundreds of phrases in a row.
@lru_cache(maxsize=8)
def _spaced(text: str) -> str:
    return f" {' '.join(words_of(text))} "
