"""Commands that join, order or distribute the items of a list."""

import re
import shlex
from itertools import cycle, groupby

from splitbrain.configuration.shell.call import Call
from splitbrain.configuration.shell.text import (
    MAX_WORDS,
    UndecidableError,
    flatten,
    known,
    limit,
    unescape,
)


def paste(call: Call) -> None:
    """Run `paste -s`."""
    options, paths = call.options("sd:")
    if "s" not in options or len(paths) > 1:
        raise UndecidableError
    delimiters = cycle(unescape(known(options.get("d", "\t"))).replace("\0", "") or [""])
    text = flatten(call.exact_input(paths)).removesuffix("\n")
    call.print(re.sub("\n", lambda _: next(delimiters), text) + "\n")


def sort(call: Call) -> None:
    """Sort as the C locale does. A host may have a locale that ignores case and punctuation."""
    options, paths = call.options("nru")
    lines = flatten(call.exact_input(paths)).splitlines()
    if "n" in options and any(line != str(int(line)) for line in lines):
        raise UndecidableError
    items = set(lines) if "u" in options else lines
    ordered = sorted(items, key=int if "n" in options else str, reverse="r" in options)
    letters = [re.sub(r"[\W_]", "", line).lower() for line in ordered]
    if (
        call.state.host
        and "n" not in options
        and letters != sorted(letters, reverse="r" in options)
    ):
        raise UndecidableError
    call.print("".join(f"{line}\n" for line in ordered))


def uniq(call: Call) -> None:
    """Run `uniq` without arguments."""
    if call.arguments:
        raise UndecidableError
    lines = flatten(call.exact_input()).splitlines()
    call.print("".join(f"{line}\n" for line, _ in groupby(lines)))


def xargs(call: Call) -> list[list[str]] | None:
    """Return the commands that `xargs` runs, or None if its input or an option is not known."""
    try:
        options, command = call.options("+rtn:I:")
        text = known(flatten(call.state.stdin or ()))
        command = command or ["echo"]
        items = shlex.split(text)
        size = int(options.get("n", MAX_WORDS))
    except UndecidableError, ValueError:
        return None
    if call.state.unanswered and call.state.stdin == () and not call.arguments:
        return [command]  # It joins the lines of an answer that did not come.
    if (
        not items
        or size < 1
        or ("I" in options and ("n" in options or re.search(r"['\"\\]", text)))
    ):
        return None
    limit(len(items), MAX_WORDS)
    if "I" in options:
        lines = filter(None, map(str.lstrip, text.split("\n")))
        return [[word.replace(options["I"], line) for word in command] for line in lines]
    return [command + items[at : at + size] for at in range(0, len(items), size)]
