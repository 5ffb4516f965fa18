"""Removes passwords from every message about the user's files."""

import re
from collections.abc import Iterable

from attrs import define, evolve, field

from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.settings import Setting

MASK = "***"
_NAME = r"(?:pass(?:words?|wd|phrase)?|pwd|secret|token|(?:master|primary)auth|[._-]key|encrypt)"
_HINT = re.compile(r"pass|pwd|secret|token|auth|key|encrypt")
_VALUE = r"(?:\"([^\"\n]+)\"|'([^'\n]+)'|[\"']?([^\s\"']+))"
#: `name: value`, `name=value`, `name value` and `auth-pass MASTER value`.
_ASSIGNMENT = re.compile(
    rf"(?:auth-pass[ \t]+\S+[ \t]+|{_NAME}(?:[\"']?[ \t]*[:=][ \t]*|[ \t]+)){_VALUE}", re.IGNORECASE
)
_USER_INFO = re.compile(r"://([^\s/:@,]{0,200}):((?:(?!://)\S){1,500})@")
#: A plain word in a sentence, as in "enter the password again", names no secret.
_PROSE = re.compile(r"(?<![\w.-])[A-Za-z](?!asterauth|rimaryauth)[a-z]+[ \t]+(?![ \t:=])")
_COMMENT = re.compile(r"(?m)(?:^|[ \t])#.*")
_NOT_SECRET = re.compile(r"(?i)true|false|yes|no|null|none|\$\{?\w+\}?|.{0,3}")
#: Weak passwords that are also words of the reports. Masking them in a sentence would reveal them.
_VOCABULARY = re.compile(
    r"(?i)(?:redis|valkey|sentinel|kafka|zookeeper|eureka|consul|etcd|mongo(?:db)?|elasticsearch"
    r"|opensearch|rocketmq|docker|master|primary|replica|replication|slave|leader|broker|controller"
    r"|cluster|node|server|client|host|user|default|password|secret|token|file|name|value|data|test"
    r"|topic|quorum|image|time|local|example|with|from|that|this|which|read|write)s?"
)


@define
class Secrets:
    """The secret values that occur in the input."""

    _values: set[str] = field(factory=set)

    def scan(self, text: str) -> None:
        """Note the secrets in a text, which need not be well-formed."""
        candidates = [line for line in text.splitlines() if _HINT.search(line.lower())]
        for line in (_COMMENT.sub("", line) for line in candidates):
            for match in _ASSIGNMENT.finditer(line):
                if not _PROSE.match(line, match.start()) or match.group() == line.strip():
                    self._add(match[match.lastindex or 0])
        for match in _USER_INFO.finditer(text):
            for part in (match[2], *match[2].split("@")):
                self._add(part)

    def collect(self, settings: Iterable[Setting]) -> None:
        """Note the secrets among resolved settings and variables."""
        for setting in settings:
            if setting.value and re.search(f"{_NAME}$", setting.name, re.IGNORECASE):
                self._add(setting.value if isinstance(setting.value, str) else setting.value[-1])

    def _add(self, value: str) -> None:
        if not _NOT_SECRET.fullmatch(value):
            self._values.add(value)

    def redact(self, text: str) -> str:
        """Mask each secret, except where it is part of a longer name or a path."""
        text = _USER_INFO.sub(rf"://\1:{MASK}@", text)
        for value in sorted((v for v in self._values if v in text), key=lambda v: (-len(v), v)):
            before = r"(?<=[\"'=])" if _VOCABULARY.fullmatch(value) else r"(?<![\w./-])"
            text = re.sub(rf"{before}{re.escape(value)}(?![\w/-]|\.\w)", MASK, text)
        return text

    def clean(self, diagnostic: Diagnostic) -> Diagnostic:
        """Return a diagnostic without secrets."""
        message, fix = self.redact(diagnostic.message), self.redact(diagnostic.fix)
        return evolve(diagnostic, message=message, fix=fix)

    def quote(self, line: str) -> str:
        """Return a line of a file for display, without its comment and cut at any secret's name."""
        line = _COMMENT.sub("", line)
        name = re.search(rf"{_NAME}|\s-[ap]\s", line, re.IGNORECASE)
        return self.redact(f"{line[: name.end()]} {MASK}" if name else line)
