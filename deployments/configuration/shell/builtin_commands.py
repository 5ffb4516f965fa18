"""Built-in commands that change the shell's own state."""

import re
from collections.abc import Callable

from attrs import evolve

from splitbrain.configuration.shell import conditions
from splitbrain.configuration.shell.arithmetic import calculate
from splitbrain.configuration.shell.call import Call
from splitbrain.configuration.shell.expansion import separator
from splitbrain.configuration.shell.state import State, Variable
from splitbrain.configuration.shell.syntax import DECLARATIONS
from splitbrain.configuration.shell.text import (
    UndecidableError,
    flatten,
    is_known,
    known,
    placeholder,
)

#: The variable that holds the stack of `pushd`.
_STACK = "DIRSTACK"
_OPTIONS = {"a": "allexport", "e": "errexit", "f": "noglob"}


def _declare(call: Call) -> None:
    options, operands = call.options("+aAinrxgfFp")
    state = call.state
    if options.keys() & set("fFp"):
        state.write(call.unknown_output())
        return
    if "n" in options and call.name == "export":
        raise UndecidableError
    for operand in operands:
        name, equals, value = operand.partition("=")
        variable = state.variable(known(name))
        if call.name not in ("export", "readonly") and "g" not in options:
            if call.name == "local" and name not in state.shadowed:
                variable = evolve(variable, items={}, attributes="")
            state.shadowed = {name: state.variables.get(name), **state.shadowed}
        elif name not in state.variables and (state.host or state.lookup(name) is not None):
            variable = evolve(variable, items={"0": state.value(name)})
        export = variable.exported or call.name == "export" or "x" in options
        attributes = "".join(sorted({*variable.attributes, *options} & {"A", "i", "n"}))
        state.restore({name: evolve(variable, exported=export, attributes=attributes)})
        if equals:
            state.assign(name, value)


def _unset(call: Call) -> None:
    options, operands = call.options("fv")
    state = call.state
    for name in map(known, operands):
        if "f" in options:
            state.functions = {key: body for key, body in state.functions.items() if key != name}
        elif "[" in name:
            array = name.partition("[")[0]
            state.assign(array, {"0": placeholder(array)})
        else:
            state.restore({name: Variable({}, call.place)})


def _set(call: Call) -> None:
    words = call.arguments
    state = call.state
    if not words:
        state.write(call.unknown_output())
    while words and re.fullmatch(r"[-+]\w+", words[0]):
        flags = words.pop(0)
        chosen = {name for flag, name in _OPTIONS.items() if flag in flags}
        if "o" in flags and words:
            chosen |= {words.pop(0)} & {*_OPTIONS.values(), "pipefail"}
        state.options = state.options | chosen if flags[0] == "-" else state.options - chosen
    if words:
        state.arguments = tuple(words[words[0] == "--" :])


def _shift(call: Call) -> None:
    state = call.state
    if state.arguments is None or state.arguments == (placeholder("arguments"),):
        state.status = None
    elif not is_known(count := "".join(call.arguments) or "1"):
        state.arguments = (placeholder("arguments"),)
    elif int(count) > len(state.arguments):
        state.status = 1
    else:
        state.arguments = state.arguments[int(count) :]


def _change_directory(call: Call) -> None:
    state = call.state
    path = next(iter(call.options("LP")[1]), state.value("HOME"))
    stack = dict(state.variable(_STACK).items)
    if call.name == "pushd":
        stack[str(len(stack))] = state.files.directory
    elif call.name == "popd":
        path = stack.popitem()[1] if stack else placeholder("directory")
    target = state.files.resolve(state.value("OLDPWD") if path == "-" else path)
    state.assign(_STACK, stack)
    state.assign("OLDPWD", state.files.directory)
    state.files = evolve(state.files, directory=target)


def _read(call: Call) -> None:
    options, targets = call.options("rsea:p:d:t:n:u:")
    state = call.state
    lines = call.state.stdin
    targets = [options["a"]] if "a" in options else targets or ["REPLY"]
    count = len(lines or ()) if options.get("d") == "" else 1
    text = flatten((lines or ())[:count])
    whole = options.get("d") == "" and len(targets) == 1 and "a" not in options
    if (
        lines is None
        or not (whole or is_known(text))
        or options.get("d")
        or options.keys() & {"n", "u"}
    ):
        for name in targets:
            state.assign(name, {"0": placeholder(name)})
        state.status = state.stdin = None
        return
    state.stdin = lines[count:]
    state.status = int("d" in options or not text.endswith("\n"))
    text = text if "r" in options else re.sub(r"\\(.)", r"\1", text)
    _assign_fields(text, targets, state, as_array="a" in options)


def _assign_fields(text: str, targets: list[str], state: State, *, as_array: bool) -> None:
    """Split a line at IFS into an array, or into variables of which the last takes the rest."""
    pattern = separator(state)
    text = text.removesuffix("\n").strip("".join(c for c in " \t\n" if re.match(pattern, c)))
    fields = re.split(pattern, text)
    fields = fields if fields[-1] else fields[:-1]
    if as_array:
        state.assign(targets[0], {str(index): item for index, item in enumerate(fields)})
        return
    if len(fields) > len(targets):
        splits = len(targets) - 1
        fields = re.split(pattern, text, maxsplit=splits) if splits > 0 else [text]
    for name, value in zip(targets, fields + [""] * len(targets), strict=False):
        state.assign(name, value)


def _getopts(call: Call) -> None:
    state = call.state
    if state.arguments == () and len(call.arguments) == 2:
        state.assign("OPTIND", "1")
        state.status = 1
        return
    for name in (call.arguments[1], "OPTARG", "OPTIND"):
        state.assign(name, placeholder(name))
    state.status = None


def _mapfile(call: Call) -> None:
    options, (name,) = call.options("t")
    lines = flatten(call.input()).splitlines(keepends=not options)
    call.state.assign(name, {str(index): line for index, line in enumerate(lines)})


def let(expression: str, state: State) -> None:
    """Evaluate an arithmetic command."""
    result = calculate(expression, state)
    state.status = int(result == "0") if is_known(result) else None


def _test(call: Call) -> None:
    if call.name == "[" and is_known(call.words[-1]) and call.words[-1] != "]":
        call.state.status = 2
        return
    words = call.arguments[: -1 if call.name == "[" else None]
    call.state.status = conditions.status(conditions.evaluate(words, call.state))


def _constant(call: Call) -> None:
    call.state.status = int(call.name == "false")


def _leave_loop(call: Call) -> None:
    call.state.levels = int("".join(call.arguments) or 1)
    call.state.flow = call.name


BUILTINS: dict[str, Callable[[Call], None]] = {
    **dict.fromkeys(DECLARATIONS, _declare),
    **dict.fromkeys(("cd", "pushd", "popd"), _change_directory),
    **dict.fromkeys((":", "true", "false"), _constant),
    "[": _test,
    "break": _leave_loop,
    "continue": _leave_loop,
    "getopts": _getopts,
    "let": lambda call: let(",".join(call.arguments), call.state),
    "mapfile": _mapfile,
    "read": _read,
    "readarray": _mapfile,
    "set": _set,
    "shift": _shift,
    "test": _test,
    "unset": _unset,
}
