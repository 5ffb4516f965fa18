"""Commands that only produce output. Each raises UndecidableError for what it does not support."""

import posixpath
import re
import string
from collections.abc import Callable

from splitbrain.configuration.shell import lists, patterns
from splitbrain.configuration.shell.arithmetic import calculate
from splitbrain.configuration.shell.awk import awk
from splitbrain.configuration.shell.call import Call
from splitbrain.configuration.shell.jq import jq
from splitbrain.configuration.shell.text import (
    MAX_WORDS,
    UNKNOWN,
    Line,
    Text,
    UndecidableError,
    flatten,
    is_known,
    known,
    limit,
    origin,
    placeholder,
    split_lines,
    unescape,
    unset,
)

#: Begins the name of the unknown path of a program.
PATH_OF = "path_of_"


def _map(call: Call, lines: Text, change: Callable[[str], str]) -> None:
    result = []
    size = 0
    for line in lines:
        text = change(line.text)
        limit(size := size + len(text))
        result += [*split_lines(text, (line.place,), line.conditions)]
    if not all(line.text.endswith("\n") for line in result[:-1]):
        result = [*split_lines(flatten(tuple(result)), (call.place,))]
    call.state.write(tuple(result))


def _echo(call: Call) -> None:
    words = call.arguments
    flags = ""
    while words and re.fullmatch("-[neE]+", words[0]):
        flags += words.pop(0)
    text = " ".join(words) + ("" if "n" in flags else "\n")
    if "e" in flags or "xpg_echo" in call.state.options:
        text = unescape(text.partition("\\c")[0])
    call.state.write(split_lines(text, origin(words[0] if words else "", call.place)))


def _printf(call: Call) -> None:
    options, (template, *values) = call.options("+v:")
    if "v" in options:
        call.state.assign(options["v"], placeholder(options["v"]))
    pieces = re.split(r"(%[-0]?\d{0,3}.)", template)
    text = ""
    while True:
        remaining = len(values)
        for index, piece in enumerate(pieces):
            text += _convert(piece, values) if index % 2 else unescape(piece)
            limit(len(text))
        if len(values) in (0, remaining):
            break
    if "v" in options:
        call.state.assign(options["v"], text)
        return
    words = call.arguments[1:] if template == r"%s\n" else [template]
    places = [place for word in words for place in origin(word, call.place)]
    call.state.write(split_lines(text, places or [call.place]))


def _convert(conversion: str, values: list[str]) -> str:
    if conversion == "%%":
        return "%"
    value = values.pop(0) if values else ""
    if not is_known(value):
        return value
    if conversion[-1] in "di":
        return conversion % int(value or "0", 0)
    if conversion[-1] not in "sb":
        raise UndecidableError
    return (conversion[:-1] + "s") % (unescape(value) if conversion[-1] == "b" else value)


def _env(call: Call) -> None:
    """Print the variables that the deployment gives a container."""
    state = call.state
    exported = [name for name in state.names() if state.variables[name].exported]
    if call.arguments and (call.name == "env" or not {*call.arguments} <= {*exported}):
        raise UndecidableError
    for name in call.arguments or exported:
        line = f"{'' if call.arguments else f'{name}='}{state.value(name)}\n"
        state.write(split_lines(line, (state.variables[name].place,)))


def _compgen(call: Call) -> None:
    options, prefixes = call.options("ev")
    state = call.state
    (prefix,) = prefixes or [""]
    if len(options) != 1:
        raise UndecidableError
    found = [n for n in state.names(known(prefix)) if "v" in options or state.variables[n].exported]
    call.print("".join(f"{name}\n" for name in sorted(found)))
    state.status = int(not found)


def _ls(call: Call) -> None:
    """List paths of the checked tree. A folder of an image may hold further files."""
    options, paths = call.options("d1")
    files = call.state.files
    paths = paths or ["."]
    for path in sorted(paths):
        file = files.get(path)
        if (
            not (call.state.host and files.provided.local(files.resolve(path)) and file)
            or file.problem
        ):
            raise UndecidableError
        if file.directory and "d" not in options:
            (folder,) = paths
            call.print("".join(f"{name}\n" for name in files.list(folder) if name[0] != "."))
        else:
            call.print(f"{path}\n")


def _envsubst(call: Call) -> None:
    reference = re.compile(r"\$(?:([A-Za-z_]\w*)|\{([A-Za-z_]\w*)\})")
    _, operands = call.options("")
    chosen = {bare or braced for bare, braced in reference.findall(known("".join(operands)))}

    def value(match: re.Match[str]) -> str:
        name = match[1] or match[2]
        if operands and name not in chosen:
            return match[0]
        variable = call.state.variables.get(name)
        return unset(name) if variable and not variable.exported else call.state.value(name)

    _map(call, call.input(), lambda text: reference.sub(value, text))


def _grep(call: Call) -> None:
    options, operands = call.options("EFqviowxcshrRe:")
    text = known(options["e"] if "e" in options else operands.pop(0))
    if "\n" in text or len(operands) > 1:
        raise UndecidableError
    lines = call.input(operands)
    selected = _matching_lines(call, lines, text, options)
    certain = [line for line in selected if not line.conditions]
    call.state.status = 0 if certain else None if selected else 1
    if "c" in options:
        known(flatten(tuple(selected)))
        call.print(f"{len(selected)}\n")
    elif "q" not in options:
        call.state.write(tuple(selected))


def _matching_lines(call: Call, lines: Text, text: str, options: dict[str, str]) -> list[Line]:
    """Return what grep selects with the pattern `text`. A line that may match is conditional."""
    extended = "E" in options or call.name == "egrep"
    pattern = re.escape(text) if "F" in options else patterns.from_posix(text, extended)
    for flag, template in (("w", r"(?<!\w)(?:%s)(?!\w)"), ("x", "^(?:%s)$"), ("i", "(?i)%s")):
        pattern = template % pattern if flag in options else pattern
    anchored = text.startswith("^") and "|" not in text and "F" not in options
    selected = []
    for line in lines:
        found = [match[0] for match in patterns.find_all(pattern, line.text.removesuffix("\n"))]
        if line.opaque or (not is_known(line.text) and "o" in options):
            raise UndecidableError(line.text)
        if bool(found) != ("v" in options):
            texts = filter(None, found) if "o" in options else [line.text.removesuffix("\n")]
            selected += [line._replace(text=text + "\n") for text in texts]
        elif not found and not (is_known(line.text) or (anchored and _differs(pattern, line))):
            selected.append(line._replace(conditions=(f"the pattern at {call.place}",)))
    return selected


def _differs(pattern: str, line: Line) -> bool:
    """Whether the known start of a line rules out a pattern that is anchored there."""
    start = UNKNOWN.split(line.text)[0]
    return not any(match.start() == 0 for match in patterns.find_all(pattern, start, partial=True))


def _cut(call: Call) -> None:
    options, paths = call.options("d:f:c:")
    delimiter = known(options.get("d", "\t")) if "f" in options else ""
    spans = [span.split("-") for span in (options.get("f") or options["c"]).split(",")]

    def cut(text: str) -> str:
        text = text.removesuffix("\n")
        # An unknown part may hold delimiters, so each bound must lie before it.
        whole = UNKNOWN.split(text)[0].count(delimiter) if delimiter else 0
        inside = all(int(s[-1]) <= whole if s[-1] else int(s[0]) <= whole + 1 for s in spans)
        if not (is_known(text) or (whole and inside)):
            raise UndecidableError(text + "\n")
        columns = text.split(delimiter) if delimiter else text
        kept = [
            item
            for at, item in enumerate(columns, 1)
            if any(int(span[0] or 1) <= at <= int(span[-1] or at) for span in spans)
        ]
        return (delimiter.join(kept) if delimiter in text else text) + "\n"

    _map(call, call.input(paths), cut)


def _characters(text: str) -> str:
    classes = {"upper": "A-Z", "lower": "a-z", "digit": "0-9", "space": string.whitespace}
    text = re.sub(r"\[:(\w+):\]", lambda match: classes[match[1]], unescape(known(text)))
    return re.sub(
        "([ -~])-([ -~])", lambda m: "".join(map(chr, range(ord(m[1]), ord(m[2]) + 1))), text
    )


def _tr(call: Call) -> None:
    options, operands = call.options("+dc")
    sets = [_characters(operand) for operand in operands]
    lines = call.exact_input()
    if "d" in options:
        _map(
            call, lines, lambda text: "".join(c for c in text if (c in sets[0]) == ("c" in options))
        )
    elif options:
        raise UndecidableError
    else:
        old, new = sets
        table = str.maketrans(old, new.ljust(len(old), new[-1])[: len(old)])
        _map(call, lines, lambda text: text.translate(table))


def _head_or_tail(call: Call) -> None:
    words = [re.sub(r"^-(?=\d)", "-n", word) for word in call.words[:2]]
    options, paths = Call([*words, *call.words[2:]], call.state).options("n:")
    count = options.get("n", "10")
    lines = call.exact_input(paths)
    start = int(count) - 1 if count[0] == "+" else len(lines) - abs(int(count))
    call.state.write(lines[: int(count)] if call.name == "head" else lines[max(start, 0) :])


def _wc(call: Call) -> None:
    (option,) = call.arguments
    text = flatten(call.exact_input())
    counts = {"-l": text.count("\n"), "-w": len(text.split())}
    call.print(f"{counts[option]}\n")


def _rev(call: Call) -> None:
    _map(
        call,
        call.exact_input(call.arguments),
        lambda text: re.sub(".+", lambda m: m[0][::-1], text),
    )


def _seq(call: Call) -> None:
    options, operands = call.options("+ws:f:")
    *others, last = map(int, operands)
    first, step = [*others, 1, 1][:2]
    numbers = range(first, last + (1 if step > 0 else -1), step)
    if numbers[MAX_WORDS:]:
        raise UndecidableError
    width = max(map(len, (*operands[:-1][:1], operands[-1]))) if "w" in options else 1
    form = re.fullmatch(r"([^%]*%(?:0\d)?)(?:g|\.0f)([^%]*)", options.get("f", f"%0{width}g"))
    if not form or ("f" in options and max(abs(first), abs(last)) > 999_999):
        raise UndecidableError
    limit(len(options.get("s", "") + form[0]) * len(numbers))
    texts = (f"{form[1]}d{form[2]}" % number for number in numbers)
    call.print(options.get("s", "\n").join(texts) + ("\n" if numbers else ""))


def _expr(call: Call) -> None:
    expression = " ".join(call.arguments)
    if not re.fullmatch(r"-?\d+(?: [-+*/%] -?\d+)*", expression):
        raise UndecidableError(expression)
    result = calculate(re.sub(r"\d+", r"10#\g<0>", expression), call.state)
    call.state.status = int(result == "0")
    call.print(result + "\n")


def _hostname(call: Call) -> None:
    name = call.state.hostname
    short = name.partition(".")[0]
    domain = placeholder("DOMAIN")
    forms = {"": name, "-s": short, "--short": short, "-f": f"{short}.{domain}", "-d": domain}
    form = forms["".join(call.arguments)]
    call.print((form if name else placeholder("HOSTNAME")) + "\n")


def _id(call: Call) -> None:
    """Scripts run themselves again as another user until this is what they need."""
    if call.arguments != ["-u"] or not call.state.user:
        raise UndecidableError
    call.print(f"{call.state.user}\n")


def _getent(call: Call) -> None:
    database, name = call.arguments
    raise UndecidableError(placeholder(f"address_of_{known(name)}") if "hosts" in database else "")


def _basename(call: Call) -> None:
    _, (path, *suffix) = call.options("")
    call.print(posixpath.basename(path.rstrip("/")).removesuffix("".join(suffix)) + "\n")


def _which(call: Call) -> None:
    """Name a program, so that a script can run it through a variable. It may not be installed."""
    _, (name,) = call.options("v")
    if name in FILTERS or name == "sed":
        call.print(f"/usr/bin/{name}\n")
    else:
        call.print(placeholder(f"{PATH_OF}{known(name)}") + "\n")
        call.state.status = None


def _dirname(call: Call) -> None:
    _, (path,) = call.options("")
    known(posixpath.basename(path))
    call.print((posixpath.dirname(path.rstrip("/") or path) or ".") + "\n")


def _realpath(call: Call) -> None:
    options, (path,) = call.options("fem")
    if call.name == "readlink" and not options:
        raise UndecidableError
    call.print(call.state.files.resolve(path) + "\n")


FILTERS: dict[str, Callable[[Call], None]] = {
    "awk": awk,
    "basename": _basename,
    "cat": lambda call: call.state.write(call.input(call.options("")[1])),
    "command": _which,
    "compgen": _compgen,
    "cut": _cut,
    "dirname": _dirname,
    "echo": _echo,
    "egrep": _grep,
    "env": _env,
    "printenv": _env,
    "envsubst": _envsubst,
    "expr": _expr,
    "getent": _getent,
    "grep": _grep,
    "head": _head_or_tail,
    "hostname": _hostname,
    "id": _id,
    "jq": jq,
    "ls": _ls,
    "paste": lists.paste,
    "printf": _printf,
    "pwd": lambda call: call.print(call.state.files.directory + "\n"),
    "readlink": _realpath,
    "realpath": _realpath,
    "rev": _rev,
    "seq": _seq,
    "sort": lists.sort,
    "tail": _head_or_tail,
    "tr": _tr,
    "uniq": lists.uniq,
    "wc": _wc,
    "which": _which,
}
