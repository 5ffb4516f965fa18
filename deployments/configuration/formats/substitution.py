"""`${NAME}` and `${NAME:default}` in values, replaced within a bounded amount of work.

A name is looked up in the environment, then among the file's own settings, as Elasticsearch does.
A name without a value is no error here: it matters only where its setting is used. `${NAME:-2}` alone
is no value either: a shell would put 2 there, and Elasticsearch -2.
"""

import re
from collections.abc import Mapping

from attrs import define, field

from splitbrain.configuration.diagnostics import Place
from splitbrain.errors import ConfigurationError
from splitbrain.traces.characters import printable

#: Characters that the substitutions of one file may look at; no real file needs a tenth.
MOST_CHARACTERS = 500_000
DEEPEST = 50
#: The shell operators that can follow the colon, before the default.
SHELL = ("-", "=", "?", "+")

_BRACE = re.compile(r"\$\{|\}")


@define
class Substitution:
    """Replaces variables in the values of one file.

    names: the file's own settings that are single values.
    """

    environ: Mapping[str, str]
    names: Mapping[str, str]
    _left: int = field(default=MOST_CHARACTERS, init=False)

    def replace(self, setting: str, place: Place, text: str) -> tuple[str, tuple[str, ...]]:
        """The text with its variables replaced, and the names that have no value."""
        if "${" not in text:
            return text, ()
        missing: dict[str, None] = {}
        return self._replace(f"{place}: {printable(setting)}", text, (), missing), tuple(missing)

    def _replace(
        self, where: str, text: str, open: tuple[str, ...], missing: dict[str, None]
    ) -> str:
        """open: the names being replaced, outermost first: one that needs itself has no value."""
        self._left -= len(text)
        if self._left < 0 or len(open) > DEEPEST:
            raise ConfigurationError(f"{where} nests variables too deeply")
        done = []
        at = 0
        while (start := text.find("${", at)) >= 0:
            end = _closing(text, start + 2)
            if end is None:  # plain text then, as in Elasticsearch
                break
            inner = self._replace(where, text[start + 2 : end], (*open, ""), missing)
            done += [text[at:start], self._value(where, inner, open, missing)]
            at = end + 1
        return "".join([*done, text[at:]])

    def _value(
        self, where: str, inner: str, open: tuple[str, ...], missing: dict[str, None]
    ) -> str:
        name, colon, default = inner.partition(":")
        if name in open:
            raise ConfigurationError(f"{where} refers to itself through ${{{printable(name)}}}")
        value = self.environ.get(name, self.names.get(name))
        if value is None and colon and not default.startswith(SHELL):
            value = default
        if value is None:
            missing[name] = None
            return f"${{{name}}}"
        return self._replace(where, value, (*open, name), missing)


def _closing(text: str, start: int) -> int | None:
    """The index of the brace that closes a `${` whose inside begins at `start`."""
    depth = 1
    for brace in _BRACE.finditer(text, start):
        depth += 1 if brace[0] == "${" else -1
        if not depth:
            return brace.start()
    return None
