"""Functions of the shell library in Bitnami's images, which the scripts of Helm charts call."""

import re
from collections.abc import Callable

from splitbrain.configuration.shell.call import Call
from splitbrain.configuration.shell.filesystem import File
from splitbrain.configuration.shell.sed import sed
from splitbrain.configuration.shell.text import (
    UNSET,
    Line,
    UndecidableError,
    concatenate,
    is_known,
    known,
)


def _is_yes(call: Call) -> None:
    value = UNSET.sub("", "".join(call.arguments)).lower()
    call.state.status = int(value not in ("1", "yes", "true")) if is_known(value) else None


def _replace_in_file(call: Call) -> None:
    path, pattern, replacement, *extended = call.arguments
    flags = "-i" if extended == ["false"] else "-Ei"
    sed(Call(["sed", flags, f"s\1{pattern}\1{replacement}\1g", path], call.state))


def _set_property(call: Call) -> None:
    """`NAME_conf_set [FILE] KEY VALUE`, where the file defaults to `$NAME_CONF_FILE`."""
    state = call.state
    default = state.value(call.name.partition("_")[0].upper() + "_CONF_FILE")
    path, key, value = call.arguments if "/" in call.arguments[0] else [default, *call.arguments]
    if not path.endswith((".properties", ".cfg")):
        raise UndecidableError
    file = state.files.original(path, call.place)
    kept = tuple(line for line in file.lines if line.text.partition("=")[0].strip() != known(key))
    added = (Line("\n", call.place), Line(f"{key}={value}\n", call.place))
    state.files = state.files.put(path, File(concatenate(kept, added), file.problem), call.place)


def library_function(name: str) -> Callable[[Call], None] | None:
    """Return the implementation of a function, if it is known."""
    if name in ("info", "debug", "warn", "error", "log", "print_welcome_page", "ensure_dir_exists"):
        return lambda call: None
    if name.endswith("_conf_set"):
        return _set_property
    if name == "is_boolean_yes":
        return _is_yes
    if re.match(r"(?:is|get|am_i|wait|dns)_", name):
        return lambda call: call.state.write(call.unknown_output())
    return _replace_in_file if name == "replace_in_file" else None
