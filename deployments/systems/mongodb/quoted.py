"""Replica set commands in texts that are not interpreted: Makefiles, batch files, code, runbooks.

The commands are cut out and read in their order. The text around them is not understood, so they are
used only for a replica set that no interpreted script completes.
"""

import re
from collections.abc import Iterator

from attrs import evolve

from splitbrain.configuration.diagnostics import InputError
from splitbrain.configuration.formats.javascript_values import GAP, MAX_LENGTH
from splitbrain.configuration.settings import Workload
from splitbrain.configuration.sources import Source
from splitbrain.systems.mongodb.fragments import joined, scripts, unread
from splitbrain.systems.mongodb.shell import QUOTED, RUNBOOK, MongoScript, gap

FILES = ("*.md", "*.mk", "*.bat", "*.cmd", "*.ps1", "*.py", "*.rb", "*.ts", "*.[mc]js", "*.tf")
MAX_COMMANDS = 200
_CALL = (
    r"(?<![\w.])rs\.(?:initiate|add|addArb|remove|reconfig\w*) ?\("
    r"|\.(?:adminC|runC|c)ommand\((?=[\s{\\\"']*(?:replSetInitiate|replSetReconfig|setDefaultRW))"
)
#: The text after a variable's name in an assignment or a method call.
_CHANGE = re.compile(r"[][\w.\"'$+-]* ?[-+]?[=(]|\S*(?:\+\+|--)")
_COMMENT = re.compile(r"(?mi)^[ \t]*(?:#|//|::|rem\b).*|(?<= )#(?: [^\n(){}]*)?$")
_PLACEHOLDER = re.compile(r"\{\{[^{}\n]*\}\}|[$#]+\{[^{}\n]*\}|\$+\(\w+\)|\$+\w+|%\w+%|<[\w .-]+>")
#: Escaped quotes, line continuations, the shells' continuation prompt, and Python's f-string prefix.
_QUOTING = re.compile(r"(?m)\\+(?=[\"'])|[\\^]$|^[ \t]*(?:\.\.\. ?)+(?!\w)|\bf(?=[\"'])")


def is_runbook(source: Source) -> bool:
    return bool(re.search(r"(?i)\.(?:md|txt)$|^readme$", source.basename))


def commands(source: Source) -> Iterator[MongoScript]:
    """Yield a fragment for each replica set that the commands in a text configure."""
    if not re.search(_CALL, source.text):
        return
    kind = RUNBOOK if is_runbook(source) else QUOTED
    if not (statements := [*_statements(source)]):
        return
    workload = Workload(statements[0].place())
    text = joined(statements)
    try:
        yield from [evolve(script, fragment=kind) for script in scripts(text, workload)]
    except InputError:
        yield unread(text, kind)


def _statements(source: Source) -> Iterator[Source]:
    """Yield the commands, and the statements that use the variables which they take."""
    text = _QUOTING.sub("", _COMMENT.sub("", source.text))
    text = _PLACEHOLDER.sub(gap, text)
    text = re.sub(r'"("[\w.:-]+")"', r"\1", text)
    text = re.sub(r"\b(?:True|False)\b", lambda match: match[0].lower(), text)
    names = re.findall(rf"(?:{_CALL})\s*(?:[{{ \"']*replSet\w+[\"']? ?[,:] *)?([A-Za-z]\w*)", text)
    uses = "".join(
        rf"|(?<![\w./-]){name}(?= *=[^=]|\[|\.(?:members|settings|protocol|write|\w+\())"
        for name in sorted({*names})
    )
    end = 0
    for count, match in enumerate(re.finditer(_CALL + uses, text)):
        if match.start() < end:
            continue
        end = _end(text, match.start(), call=match[0].endswith("("))
        if not (match[0].endswith("(") or _CHANGE.match(text, match.end())) and is_runbook(source):
            end = match.end()
            continue
        statement = text[match.start() : end]
        line = text.count("\n", 0, match.start()) + 1
        if count > MAX_COMMANDS:
            yield Source(source.file, GAP, places=(source.place(line),))
            return
        if is_runbook(source) and _is_prose(statement, text):
            continue
        places = tuple(source.place(line + n) for n in range(statement.count("\n") + 1))
        yield Source(source.file, re.sub(r"^\.", "db.", statement) + ";", places=places)


def _is_prose(statement: str, text: str) -> bool:
    """Whether a call only shows how a method is used: its argument is elided, or defined nowhere."""
    if match := re.match(r"rs\.\w+\(\s*([\w$]+)\s*[,)]", statement):
        return not re.search(rf"\b{re.escape(match[1])} *=", text)
    return bool(
        re.fullmatch(r"rs\.(?:\w+\([{ ]*(?:\.\.\.|…)[} ]*\)|(?!initiate)\w+\(\))", statement)
    )


def _end(text: str, start: int, call: bool) -> int:
    """Return where the call or the assignment at `start` ends."""
    depth = 0
    for match in re.compile(r"=\s*|[][(){};`\n]").finditer(text, start, start + MAX_LENGTH):
        depth += (match[0] in "([{") - (match[0] in ")]}")
        if call and not depth:
            return match.end()
        if depth <= 0 and match[0] in ";`\n":
            return match.start()
    return start + MAX_LENGTH
