"""`test`, `[` and `[[` in three-valued logic: None means undecidable."""

import operator
import re
from collections.abc import Iterable, Sequence

from splitbrain.configuration.shell import patterns
from splitbrain.configuration.shell.archives import release_folder
from splitbrain.configuration.shell.state import State
from splitbrain.configuration.shell.text import (
    UNKNOWN,
    UNSET,
    UndecidableError,
    flatten,
    is_known,
    known,
    placeholder,
)

_NUMERIC = ("-eq", "-ne", "-lt", "-le", "-gt", "-ge")
MATCHING = ("=", "==", "!=", "=~")
_BINARY = (*_NUMERIC, *MATCHING, "<", ">", "-nt", "-ot", "-ef")
#: Keys and certificates, which users create before the first start and keep out of the tree.
_CREDENTIAL = re.compile(r"\.(?:pem|crt|key|jks|p12|pfx|pkcs12|keytab)$")


def status(truth: bool | None) -> int | None:
    """Convert a truth value to an exit status."""
    return None if truth is None else int(not truth)


def any_of(truths: Iterable[bool | None]) -> bool | None:
    """Three-valued disjunction."""
    found = set(truths)
    return True if True in found else None if None in found else False


def _not(truth: bool | None) -> bool | None:
    return None if truth is None else not truth


def matches(pattern: str, text: str) -> bool | None:
    """Whether a glob pattern matches."""
    pattern = UNSET.sub("", pattern)
    text = UNSET.sub("", text)
    if not pattern:
        return _not(_nonempty(text))
    try:
        if not is_known(text) and not re.search(r"[*?[\\]", known(pattern)):
            possible = patterns.matches_glob(UNKNOWN.sub("*", patterns.escape(text)), pattern)
            return None if possible else False
        return pattern == "*" or patterns.matches_glob(known(pattern), known(text))
    except UndecidableError:
        return None


def _nonempty(text: str) -> bool | None:
    return True if UNKNOWN.sub("", text) else None if UNSET.sub("", text) else False


def evaluate(words: Sequence[str], state: State, *, extended: bool = False) -> bool | None:
    """Evaluate a test. If `extended`, the operand after a matching operator is a pattern."""
    test = _Test(list(words), state, extended)
    try:
        result = test.disjunction() if words else False
    except IndexError:
        return None
    return None if test.words else result


class _Test:
    def __init__(self, words: list[str], state: State, extended: bool) -> None:
        self.words = words
        self.state = state
        self.extended = extended

    def _take(self, *choices: str) -> bool:
        return bool(self.words and self.words[0] in choices and self.words.pop(0))

    def disjunction(self) -> bool | None:
        truth = self._primary()
        while self._take("-a", "&&"):
            truth = _not(any_of([_not(truth), _not(self._primary())]))
        return any_of([truth, self.disjunction()]) if self._take("-o", "||") else truth

    def _primary(self) -> bool | None:
        word = self.words.pop(0)
        if len(self.words) > 1 and self.words[0] in _BINARY:
            try:
                return self._binary(word, self.words.pop(0), self.words.pop(0))
            except UndecidableError, ValueError:
                return None
        if self.words and word == "!":
            return _not(self._primary())
        if self.words and word == "(":
            truth = self.disjunction()
            return truth if self._take(")") else None
        if self.words and re.fullmatch("-[a-zA-Z]", word):
            return self._unary(word[1], self.words.pop(0))
        return _nonempty(word)

    def _unary(self, letter: str, operand: str) -> bool | None:
        if letter in "nz":
            return _nonempty(operand) if letter == "n" else _not(_nonempty(operand))
        if letter not in "aefdrswx":
            return None
        if _nonempty(operand) is False:
            return False
        if self.state.files.is_absent(operand):
            return None if _CREDENTIAL.search(operand) else False
        file = self.state.files.get(operand)
        if file is None:
            return False if self._is_absent_on_host(letter, operand) else None
        if file.problem or letter in "wx":
            return None
        if letter == "s":
            return file.directory or _nonempty(flatten(file.lines))
        return letter in "aer" or file.directory == (letter == "d")

    def _is_absent_on_host(self, letter: str, path: str) -> bool:
        """Whether a path that no file provides is taken to be absent at a host's first run."""
        files = self.state.files
        if not files.provided.host:
            return False
        if release_folder(f"{path.rstrip('/')}.tgz"):
            return True  # The first run unpacks the release.
        if not files.provided.local(files.resolve(path)):
            return False
        # An optional script of the project, or a folder that the first run creates.
        is_numbered_folder = letter == "d" and bool(re.search(r"(?<![.\d])\d+/?$", path))
        return path.endswith(".sh") or is_numbered_folder

    def _binary(self, left: str, comparison: str, right: str) -> bool | None:
        if comparison in _NUMERIC:
            if self.extended and re.search(r"\b0\d\d", f"{left} {right}"):  # octal
                return None
            return bool(getattr(operator, comparison[1:])(int(left), int(right)))
        if comparison == "=~":
            self.state.assign("BASH_REMATCH", {"0": placeholder("BASH_REMATCH")})
            pattern = patterns.from_posix(known(right), extended=True)
            match = patterns.search(pattern, known(UNSET.sub("", left)))
            groups = (match[0], *match.groups("")) if match else ()
            self.state.assign("BASH_REMATCH", {str(at): text for at, text in enumerate(groups)})
            return bool(match)
        if comparison not in MATCHING:
            return None
        truth = matches(right if self.extended else patterns.escape(right), left)
        return _not(truth) if comparison == "!=" else truth
