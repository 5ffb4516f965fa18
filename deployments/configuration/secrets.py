"""Finds the secrets in the input, and masks them in a result before it is written."""

import os
import re
from collections.abc import Iterable, Iterator, Mapping
from copy import copy
from itertools import groupby, pairwise
from typing import Any, TypeVar

import attrs
from attrs import define, field

from splitbrain.configuration.schema import Value
from splitbrain.configuration.settings import Setting
from splitbrain.configuration.sources import Source
from splitbrain.configuration.vocabulary import NOTHING
from splitbrain.traces.characters import printable

T = TypeVar("T")

MASK = "***"
_NAME = (
    r"(?:pass(?:words?|wd|phrase)?|pwd|secret|(?<!initial.cluster.)token|(?:master|primary)auth"
    r"|(?:[._-]|api|secret)key|encrypt|credentials?)"
)
_HINT = re.compile(r"pass|pwd|secret|token|auth|key|encrypt|credential")
_VALUE = r"(?:\"([^\"\n]+)\"|'([^'\n]+)'|[\"']?([^\s\"']+))"
#: These words name a secret also before a suffix, as in DB_PASSWORD_PROD.
_SUFFIXED = (
    r"(?:passw(?:or)?d|passphrase|secret|(?<!initial.cluster.)token|api.?key)[_-][\w-]{1,60}"
)
_ANY_NAME = rf"(?:{_NAME}|{_SUFFIXED})"
#: `name: value`, `name=value`, `name value` and `auth-pass MASTER value`.
_ASSIGNMENT = re.compile(
    rf"(?P<name>auth-pass[ \t]+\S+[ \t]+|{_ANY_NAME}[\"']?[ \t]*[:=][ \t]*|{_NAME}[ \t]+){_VALUE}",
    re.IGNORECASE,
)
#: A value on the line after its name: a YAML scalar, the `value` of a Kubernetes variable, or a
#: continued command.
_NEXT_LINE = re.compile(
    rf"(?P<name>{_ANY_NAME}[\"']?)(?:[ \t]*+:[ \t]*+(?:[|>][+-]?\d?)?[ \t]*+\n[ \t]++(?!- |#|\S+:\s)"
    rf"|,?\s++[\"']?value[\"']?:[ \t]*+(?:[|>][+-]?\s+)?|=?[ \t]*+\\\n[ \t]*+(?!-)){_VALUE}",
    re.IGNORECASE,
)
#: An option and its value as two items of a list.
_NEXT_ARGUMENT = re.compile(
    rf"(?P<name>--[\w.-]{{0,60}}{_NAME}[\"']?)(?:[ \t]*+\n[ \t]*+- ++|,\s*+)(?![\"']?-){_VALUE}",
    re.IGNORECASE,
)
#: Names of secret environment variables.
_VARIABLE = re.compile(
    r"(?i)pass|(?<!^)(?<!old)pwd|secret|(?<!initial.cluster.)token|key(?!cloak|db|space)|cred"
    r"|auth(?!or)|private(?!_ip)|webhook|(?<![a-z])(?:pw|pat|psk|jwt|dsn|salt|cookie)(?![a-z])"
)
#: Names that only say where a secret is, such as that of a Kubernetes Secret.
_POINTER = re.compile(
    r"(?i)(?:[_-](?:file|path|dir|sock|name|namespace|ref)"
    r"|(?:existing[\w-]{0,40}?|tls|ssl|certs?|pull|vars|env|config|scripts|password|credentials)"
    r"[_-]?secret(?:[\w-]*key)?)$"
)
_USER_INFO = re.compile(r"://([^\s/:@,]{0,200}):((?:(?!://)\S){1,500})@")
#: A token in place of the user or in the query of a URL. Names of users are shorter, or have no digit.
_URL_TOKEN = re.compile(
    r"(?i)://((?=[^\s/:@,]*\d)[^\s/:@,$]{8,500}|[^\s/:@,$]{16,500})(?::(?:x-oauth-basic)?)?@"
    rf"|[?&][\w-]{{0,40}}(?:{_NAME}|key|sig|signature)=([^\s&#\"']{{1,500}})"
)
#: A plain word in a sentence, as in "enter the password again", names no secret.
_PROSE = re.compile(r"(?<![\w.-])[A-Za-z](?!asterauth|rimaryauth)[a-z]+[ \t]+(?![ \t:=])")
#: The use of a variable, as in `-e A=$TOKEN image`. The next word is not its value.
_USE = re.compile(r"(?<![^\s=\"'])\$[A-Z_][A-Z0-9_]*[ \t]")
_DEFINITION = re.compile(rf"(?m)^[ \t]*(?:export +)?([\w.-]+)[ \t]*[=:][ \t]*{_VALUE}")
_COMMENT = re.compile(r"(?m)(?:^|[ \t])#.*")
_NOT_SECRET = re.compile(r"(?i)true|false|yes|no|null|none|\$\{?\w+\}?|.{0,3}")
#: Weak passwords that are also words of the reports. Masking them in a sentence would reveal them.
_WORDS = (
    r"docker|master|primary|replica|replication|slave|leader|broker|controller"
    r"|cluster|node|server|client|host|user|default|password|secret|token|file|name|value|data|test"
    r"|topic|quorum|image|time|local|example|with|from|that|this|which|read|write"
    r"|patroni"
)
#: A value that does not occur in a longer name by chance.
_DISTINCTIVE = re.compile(r"(?=.*\d)(?=.*[A-Za-z]).{8,}")
#: Readers split values at these characters, and messages escape them.
_SEPARATORS = re.compile(r"[\s,;:=/@.\"'\\\[\]]+")
#: This many consecutive characters of a secret are masked, so that a shortened value is too.
_FRAGMENT = 12
#: The fields of a result that hold splitbrain's own identifiers and models, or that no report shows.
_UNMASKED = frozenset(
    {"verdict", "severity", "rule", "scenario", "question", "kind", "knob", "knobs", "changes"}
    | {"system", "model", "substitute", "rules", "job", "trace", "result", "results"}
    | {"context", "process", "image"}
)


def is_secret_name(name: str) -> bool:
    """Whether a setting is named like a password."""
    return bool(re.search(f"{_ANY_NAME}$", name, re.IGNORECASE)) and not _POINTER.search(name)


def after_empty_secret(settings: Iterable[Setting]) -> set[str]:
    """Return the names that may be a password which was pasted on the line after its key."""
    # A key without a value may be read as a flag. `auth-pass` first names its master.
    return {
        setting.name
        for key, setting in pairwise(settings)
        if key.text in ("", "true") or ("auth-pass" in key.name and len(key.value or ()) == 1)
        if is_secret_name(key.name)
    }


def is_env_file(source: Source) -> bool:
    """Whether a file is named like `.env`, `.env.production` or `db.env`."""
    return "env" in source.basename.split(".")


def _is_secret_variable(name: str) -> bool:
    return bool(_VARIABLE.search(name)) and not _POINTER.search(name)


def _assigned(match: re.Match[str]) -> list[str]:
    """Return the value of an assignment, unless it only refers to a secret."""
    before = match.string[max(match.start() - 60, 0) : match.end("name")]
    return [] if _POINTER.search(before.rstrip("\"':= \t")) else [match[match.lastindex or 0]]


@define
class Secrets:
    """The secret values in the files and in `environ`, the variables of the user or the CI job.

    products: a pattern for the names of the systems, which are words of the reports too.
    """

    environ: Mapping[str, str] = field(factory=dict, repr=False)
    products: str = NOTHING
    #: Each with its lower-case form.
    _values: dict[str, str] = field(factory=dict, init=False, repr=False)
    #: The secret variables that no file has named yet, and the values of the others.
    _unnamed: dict[str, list[str]] = field(factory=dict, init=False, repr=False)
    _named: set[str] = field(factory=set, init=False, repr=False)
    #: Lower-case parts of `_named`, which are masked wherever they occur.
    _fragments: set[str] = field(factory=set, init=False, repr=False)

    def __attrs_post_init__(self) -> None:
        for name, value in self.environ.items():
            self._add(*self._note_variable(name, value))

    def _note_variable(self, name: str, value: str) -> list[str]:
        values = ([value] if _is_secret_variable(name) else []) + _url_passwords(value)
        if values:
            self._unnamed.setdefault(name, []).extend(values)
        return values

    def note_variables(self, text: str) -> None:
        """Treat the variables of an environment file like those of the environment."""
        for name, *quoted in _DEFINITION.findall(text):
            if not (value := "".join(quoted)).startswith("$"):
                self._add(*self._note_variable(name, value))

    def note_stored(self, entries: Iterable[tuple[str, str]]) -> None:
        """Note the entries of Kubernetes Secrets, which are secret whatever their keys are."""
        for key, text in entries:
            value = text.strip()
            self.scan(text)
            self._add(value, printable(value))
            if "\n" in value:
                continue  # A file, in which only some settings are secret.
            if _is_secret_variable(key):
                self._note_parts(value)
            else:
                self._add(*filter(_DISTINCTIVE.fullmatch, _SEPARATORS.split(value)))

    def _note_parts(self, value: str) -> None:
        self._named.update(filter(self._is_distinct, [value.strip()]))
        self._fragments.update(filter(self._is_distinct, _fragments(value.lower())))

    def scan(self, text: str) -> None:
        """Note the secrets in a text, which need not be well-formed, and the variables it names."""
        candidates = [line for line in {*text.splitlines()} if _HINT.search(line.lower())]
        for line in (_USE.sub("$x ", _COMMENT.sub("", line)) for line in candidates):
            for match in _ASSIGNMENT.finditer(line):
                if not _PROSE.match(line, match.start()) or match.group() == line.strip():
                    self._add(*_assigned(match))
        if candidates:
            for pattern in (_NEXT_LINE, _NEXT_ARGUMENT):
                self._add(
                    *(value for match in pattern.finditer(text) for value in _assigned(match))
                )
        self._add(*_url_passwords(text))
        for name in [name for name in self._unnamed if name in text]:
            for value in self._unnamed.pop(name):
                self._note_parts(value)

    def collect(self, settings: Iterable[Setting]) -> None:
        """Note the secrets among resolved settings and variables."""
        for setting in settings:
            if setting.value and is_secret_name(setting.name):
                self._add(setting.value if isinstance(setting.value, str) else setting.value[-1])

    def _add(self, *values: str) -> None:
        self._values.update((v, v.lower()) for v in values if not _NOT_SECRET.fullmatch(v))

    @property
    def may_depend_on_products(self) -> bool:
        """Whether a secret, or a part of one, is short enough to be the name of some product."""
        return bool(self._named) or any(re.fullmatch(r"[\w-]{1,20}", v) for v in self._values)

    def _is_word(self, value: str) -> bool:
        return bool(re.fullmatch(f"(?i)(?:{_WORDS}|{self.products})s?", value))

    def _is_distinct(self, text: str) -> bool:
        return not (_NOT_SECRET.fullmatch(text) or self._is_word(text))

    def is_from_environment(self, text: str) -> bool:
        """Whether a text is the value of a secret variable that the files name."""
        return text in self._named

    def redact(self, text: str) -> str:
        """Mask the secrets in a text."""
        text = _USER_INFO.sub(rf"://\1:{MASK}@", text)
        hidden = {
            position
            for pattern in self._patterns(text)
            for match in re.finditer(pattern, text)
            for position in range(*match.span())
        }
        if not hidden:
            return text
        runs = groupby(range(len(text)), hidden.__contains__)
        return "".join(MASK if secret else "".join(text[at] for at in run) for secret, run in runs)

    def _patterns(self, text: str) -> Iterator[str]:
        lower = text.lower()
        yield from (f"(?i){re.escape(part)}" for part in self._fragments if part in lower)
        for value, folded in self._values.items():
            if folded not in lower:
                continue
            if _DISTINCTIVE.fullmatch(value):
                yield f"(?i){re.escape(value)}"
            else:
                before = r"(?<=[\"'=])" if self._is_word(value) else r"(?<![\w./-])"
                yield rf"{before}{re.escape(value)}(?![\w/-]|\.\w)"

    def mask(self, result: T) -> T:
        """Return a result without secrets in any of its texts, however deeply they are nested.

        Reports are made from the masked result, so no format's escaping, wrapping or shortening can
        hide a secret from the search.
        """
        masked: T = _Masking(self).visit(result)
        return masked


@define
class _Masking:
    """Copies the parts of a result that have a secret, and shares all others."""

    secrets: Secrets
    #: By id. Each entry keeps its original alive, so that the id is not used again.
    _visited: dict[int, tuple[Any, Any]] = field(factory=dict)

    def visit(self, value: Any) -> Any:
        if id(value) not in self._visited:
            self._visited[id(value)] = value, value
            self._visited[id(value)] = value, self._masked(value)
        return self._visited[id(value)][1]

    def _masked(self, value: Any) -> Any:
        if isinstance(value, str):
            text = self.secrets.redact(value)
            return value if text == value else text
        if isinstance(value, Mapping):
            changes = self._changes(value.items())
            return {**value, **changes} if changes else value
        if type(value) in (tuple, list, set, frozenset):
            changes = self._changes(enumerate(value))
            items = (changes.get(index, item) for index, item in enumerate(value))
            return type(value)(items) if changes else value
        if attrs.has(type(value)):
            names = (f.name for f in attrs.fields(type(value)) if _is_masked(value, f.name))
            changes = self._changes((name, getattr(value, name)) for name in names)
            value = copy(value) if changes else value
            for name, masked in changes.items():
                object.__setattr__(value, name, masked)
        return value

    def _changes(self, entries: Iterable[tuple[Any, Any]]) -> dict[Any, Any]:
        return {key: new for key, old in entries if (new := self.visit(old)) is not old}


def _is_masked(owner: object, name: str) -> bool:
    """Whether a field can show a secret. The paths of existing files stay, so that links work."""
    value = getattr(owner, name)
    if name == "file":
        return not os.path.exists(value)
    if name == "files":  # Paths, or a node's access to the whole tree.
        return isinstance(value, tuple) and not all(map(os.path.exists, value))
    is_parameter = isinstance(owner, Value) and name == "value"
    return not (is_parameter or name in _UNMASKED)


def _url_passwords(text: str) -> list[str]:
    passwords = [match[2] for match in _USER_INFO.finditer(text)]
    tokens = map("".join, _URL_TOKEN.findall(text) if "://" in text else ())
    return [*passwords, *(part for whole in passwords for part in whole.split("@")), *tokens]


def _fragments(value: str) -> Iterator[str]:
    yield from _SEPARATORS.split(value)
    if re.fullmatch(r"[0-9]{1,18}", value):
        yield from (f"{int(value)}", f"{int(value):,}")
    starts = range(max(len(value) - _FRAGMENT, 0) + 1)
    yield from (value[start : start + _FRAGMENT] for start in starts)
