"""Redirects or refuses the parts of SQL that are syntax, which `simulation.sql` cannot replace.

Nothing here decides whether a statement has an effect. The server reports that.
"""

import re
from collections.abc import Iterator
from functools import lru_cache
from typing import NamedTuple, NoReturn

import regex

from splitbrain.locks.runtime.calls import UnsupportedError

#: The settings that run on simulated time. The server keeps them under the prefix "splitbrain.".
TIMEOUTS = (
    "lock_timeout",
    "statement_timeout",
    "idle_session_timeout",
    "idle_in_transaction_session_timeout",
)
_OTHER_SETTINGS = (
    "authorization", "client_connection_check_interval", "replication", "role", "seed",
    "session_authorization", "transaction_timeout",
)  # fmt: skip
_COMMANDS = (
    "(", "abort", "alter", "begin", "call", "close", "commit", "create", "deallocate", "delete",
    "discard", "do", "drop", "end", "insert", "lock", "merge", "notify", "release", "reset",
    "rollback", "savepoint", "select", "set", "show", "start", "table", "truncate", "unlisten",
    "update", "values", "with",
)  # fmt: skip
#: In a function, these change a session or the planner without a trace in the reply.
_HIDDEN_COMMANDS = (
    "analyse", "analyze", "cluster", "commit", "discard", "explain", "listen", "prepare", "reset",
    "rollback", "set", "show",
)  # fmt: skip
_BROAD_CONDITIONS = (
    "insufficient_privilege", "others", "sqlstate", "syntax_error_or_access_rule_violation",
)  # fmt: skip
_BEFORE_COMMAND = ("", ";", "begin", "else", "loop", "then")
_CLOCKS = ("current_date", "current_time", "current_timestamp", "localtime", "localtimestamp")
#: These differ between two executions of the same requests.
_PHYSICAL = (
    "cmax", "cmin", "ctid", "relfilenode", "relfrozenxid", "relpages", "reltuples", "tablesample",
    "virtualtransaction", "waitstart", "xmax", "xmin",
)  # fmt: skip
_RELATIVE_TIME = re.compile(
    r"(?i)[\W\d]*(now|today|tomorrow|yesterday)([\W\d]|utc|[ap]m|infinity|allballs)*"
)
_ROUTINE = re.compile(
    r"(begin|close|commit|deallocate|discard|release|reset|rollback|savepoint|set|show|start|unlisten)"
    r"( .*)?|select (1|(pg_advisory_unlock_all|set_config) \([^()]*\))"
)
_TOKEN = regex.compile(
    r"""(?xs)
    (?P<space> \s+ | --[^\n\r]* | (?P<comment> /\* (?: (?&comment) | (?!\*/). )*+ \*/ ) )
    | [eE]' (?P<string> (?: [^'\\] | \\. | '' )*+ ) '
    | ' (?P<string> (?: [^'] | '' )*+ ) '
    | (?P<tag> \$ (?: [^\W\d]\w* )? \$ ) (?P<string> .*? ) (?P=tag)
    | " (?: [^"] | "" )*+ " | \w[\w$]* | .
    """
)


class _Token(NamedTuple):
    start: int
    end: int
    #: In lower case; "'" for a string.
    word: str
    #: The content of a string, with its escapes.
    string: str


def _statements(sql: str) -> Iterator[list[_Token]]:
    tokens: list[_Token] = []
    for match in _TOKEN.finditer(sql):
        if match["string"] is not None:
            tokens.append(_Token(match.start(), match.end(), "'", match["string"]))
        elif match[0] == ";":
            if tokens:
                yield tokens
            tokens = []
        elif not match["space"]:
            tokens.append(_Token(match.start(), match.end(), match[0].lower(), ""))
    if tokens:
        yield tokens


def _refuse(feature: str, advice: str = "remove it from the checked code") -> NoReturn:
    raise UnsupportedError(f"uses {feature}, which is not simulated: {advice}")


def check_value(text: str) -> None:
    """Raise UnsupportedError if the server may read a value as its real time."""
    if _RELATIVE_TIME.fullmatch(text):
        _refuse(f"the time {text!r}", "call now()")


def setting_name(name: str) -> str:
    """The name under which the server keeps a setting. Raises UnsupportedError."""
    name = name.lower()
    # The server neither lists nor forgets a custom setting, so it cannot be restored.
    if name in _OTHER_SETTINGS or "." in name:
        _refuse(f"the setting {name}")
    return f"splitbrain.{name}" if name in TIMEOUTS else name


@lru_cache(10_000)
def translate_request(sql: str) -> str:
    """The text that the server gets for a contender's statements. Raises UnsupportedError."""
    for tokens in _statements(sql):
        if tokens[0].word not in _COMMANDS:
            _refuse(f"the command {tokens[0].word.upper()}")
    return translate(sql)


@lru_cache(10_000)
def is_routine(sql: str) -> bool:
    """Whether statements only manage a transaction, or test or reset a pooled connection."""
    return all(
        _ROUTINE.fullmatch(" ".join(each.word for each in tokens)) for tokens in _statements(sql)
    )


def translate(sql: str, *, is_body: bool = False) -> str:
    """Redirect the clocks and timeouts of a script or a function. Raises UnsupportedError."""
    parts = []
    position = 0
    for tokens in _statements(sql):
        words = [each.word.strip('"') for each in tokens]
        _check_words(words)
        changes = _expressions(sql, tokens) | _settings(words)
        if is_body:
            _check_body(words)
            changes |= _handlers(words)
        for index, text in sorted(changes.items()):
            parts += [sql[position : tokens[index].start], text]
            position = tokens[index].end
    return "".join([*parts, sql[position:]])


def _check_words(words: list[str]) -> None:
    for index, word in enumerate(words):
        following = words[index + 1 : index + 3]
        # This idiom only tells whether an upsert has inserted its row.
        if word == "xmax" and following == ["=", "0"] and "returning" in words[:index]:
            continue
        if word in _PHYSICAL:
            _refuse(word, "its result differs between runs, so use a column of your own")
        if word in ("alter", "drop") and following[:1] in (
            ["database"],
            ["role"],
            ["system"],
            ["user"],
        ):
            _refuse(f"{word} {following[0]}".upper(), "use SET, or the options of the connection")
        is_clause = word == "set" and words[0] in ("alter", "create")
        if is_clause and following and following[0].endswith("_timeout"):
            _refuse(f"{following[0]} on a function", "use SET before the call")


def _check_body(words: list[str]) -> None:
    for previous, word, following in zip(["", *words], words, [*words[1:], ""], strict=False):
        is_dynamic = word == "execute" and following not in ("function", "procedure")
        if is_dynamic or (word in _HIDDEN_COMMANDS and previous in _BEFORE_COMMAND):
            _refuse(f"{word.upper()} inside a function", "send the statement from the client")


def _handlers(words: list[str]) -> dict[int, str]:
    """Make an exception handler report its error, so that it cannot hide a refusal."""
    if "then" not in words or words[0] not in ("exception", "when"):
        return {}
    index = words.index("then")
    if words[0] == "when" and set(words[:index]).isdisjoint(_BROAD_CONDITIONS):
        return {}
    return {index: "THEN PERFORM splitbrain.report('caught', SQLSTATE, SQLERRM);"}


def _expressions(sql: str, tokens: list[_Token]) -> dict[int, str]:
    """The new text of each clock and each function body, by its index."""
    words = ["", *(each.word for each in tokens), ""]
    changes = {}
    for index, token in enumerate(tokens):
        previous = words[index]
        if token.word in _CLOCKS and previous not in ("as", "."):
            arguments = "" if words[index + 2] == "(" else "()"
            changes[index] = f'pg_catalog."{token.word}"{arguments}'
        elif token.word == "'" and (previous in ("as", "do") or words[1] == "do"):
            changes[index] = _body(sql[token.start], token.string)
        elif token.word == "'":
            check_value(token.string)
        elif token.word.strip('"') == "pg_locks":
            names = {each.string or each.word for each in tokens}
            if names.isdisjoint(["advisory", "objid"]):
                _refuse("pg_locks for all kinds of lock", "add locktype = 'advisory'")
    return changes


def _body(opening: str, content: str) -> str:
    if opening in "eE":
        _refuse("a function in an escape string", "quote it with $$")
    if opening == "'":
        content = content.replace("''", "'")
    return "'" + translate(content, is_body=True).replace("'", "''") + "'"


def _settings(words: list[str]) -> dict[int, str]:
    """The new words of SET, RESET and SHOW, by their index."""
    index = 2 if words[1:2] in (["local"], ["session"]) else 1
    if words[0] not in ("reset", "set", "show") or index >= len(words):
        return {}
    name = words[index]
    if words[index + 1 : index + 2] == ["."]:
        name = "".join(words[index : index + 3])
    if words == ["show", "all"]:
        _refuse("SHOW ALL", "name the setting")
    if setting_name(name) == name:
        return {}
    if words[0] == "show":
        return {0: f"SELECT current_setting('{name}') AS"}
    return {index: setting_name(name)}
