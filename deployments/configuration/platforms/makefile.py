"""The recipes of a Makefile, as far as they write settings files or run client commands."""

import os
import re
from collections import Counter

from attrs import evolve

from splitbrain.configuration.container import Deployment, Programs
from splitbrain.configuration.platforms import scripts
from splitbrain.configuration.sources import Source
from splitbrain.configuration.workspace import Workspace

_ASSIGNMENT = re.compile(r"(?m)^ *(?:export +)?(\w+) *([:?+!]*)= *(.*?) *(?:#.*)?$")
_TARGET = re.compile(r"(?m)^[^\s#.][^=:\n]*:(?!=)")
_TEARDOWN = re.compile(r"[^:]*(?:clean|down|stop|destroy|delete|remove|reset|purge|help)")


def is_makefile(source: Source) -> bool:
    """Whether a text is a Makefile."""
    return source.basename in ("Makefile", "makefile", "GNUmakefile")


def load(source: Source, workspace: Workspace, programs: Programs) -> Deployment:
    """Run all recipes in order. Targets may be alternatives, so their servers are left out."""

    def run(target: str = "") -> Deployment:
        return scripts.load(_as_script(source, target), evolve(workspace, used=set()), programs)

    found = run()
    written = _written(found)
    # Together the recipes may exceed the limits, but each still shows which images it builds.
    if found.problems and not found.commands:
        for target in _TARGET.findall(source.text):
            if " build " in _as_script(source, target).text:
                found.commands += (c for c in run(target).commands if " build " in c.source.text)
    # A file that a target writes differently on its own has several versions, and is not used.
    if written:
        for target in _TARGET.findall(source.text):
            written += [
                text for text in _written(run(target)) if text.name in {w.name for w in written}
            ]
    edited = [
        entry
        for entry in found.texts
        if os.path.exists(entry[0].name) and not entry[0].name.startswith("/dev/")
    ]
    tools = [
        process
        for process in found.processes
        if process.workload.place.file == source.file
        and programs.is_tool(tuple(word.text for word in process.argv))
    ]
    return Deployment(processes=tools, texts=edited, commands=found.commands, copies=written)


def recipes(source: Source) -> list[Source]:
    """Return a script for each target."""
    return [_as_script(source, target) for target in dict.fromkeys(_TARGET.findall(source.text))]


def _written(deployment: Deployment) -> list[Source]:
    return [*deployment.copies, *(text for text, _ in deployment.texts)]


def _as_script(source: Source, target: str) -> Source:
    """Return a script of one target, or of all. Each recipe line is a subshell on the same line."""
    assignments = _ASSIGNMENT.findall(source.text)
    counts = Counter(name for name, _, _ in assignments)
    variables = {"CURDIR": "$PWD", "PWD": "$PWD", "shell pwd": "$PWD", "MAKE": "true"}

    def expand(text: str) -> str:
        def value(match: re.Match[str]) -> str:
            name = match[1] or match[2] or match[3]
            if default := re.fullmatch(r"or \$\((\w+)\), *(\w+)", name):
                return variables.get(default[1]) or default[2]
            return (
                "$"
                if name == "$"
                else variables.get(name, f"${{{name if name.isidentifier() else 'make'}}}")
            )

        return re.sub(r"\$(?:\(((?:[^()]|\([^()]*\))+)\)|\{(\w+)\}|(.))", value, text)

    for name, operator, text in assignments:
        plain = counts[name] == 1 and operator in ("", ":", "?") and not text.endswith("\\")
        if plain and len(expanded := expand(text)) < 1000:
            variables[name] = expanded
    lines = []
    skipping = False
    conditions = 0
    for line in re.split(r"(?<!\\)\n", source.text):
        conditions += bool(re.match(r" *ifn?(?:eq|def)\b", line)) - line.lstrip().startswith(
            "endif"
        )
        if rule := _TARGET.match(line):
            skipping = bool(_TEARDOWN.match(line)) or target not in ("", rule[0])
        command = re.sub(r"(?:^|\s)#[^'\"\n]*$", "", line.lstrip("\t @-+"))
        if line.startswith("\t") and command and not (skipping or command.startswith("#")):
            lines.append(('[ "$condition" ] && ' if conditions else "") + f"( {expand(command)} )")
        else:
            lines.append("\n" * line.count("\n"))
    return evolve(source, text="\n".join(lines))
