"""One-line awk programs that print fields. Anything else raises UndecidableError."""

import re

from splitbrain.configuration.shell import patterns
from splitbrain.configuration.shell.call import Call
from splitbrain.configuration.shell.text import UndecidableError, flatten, known, limit, unescape

_TERM = r'"(?:\\.|[^"\\])*"|(?:\$(?:\d{1,2}|NF)|N[FR])(?:\s*[-+]\s*\d{1,9})?'
_PROGRAM = re.compile(
    r'\s*(?:BEGIN\s*\{\s*(?P<separator>[FR]S)\s*=\s*"(?P<value>[^"\\])"[\s;]*\}[\s;]*)?'
    r"(?:/(?P<pattern>[^/]+)/|NR\s*==\s*(?P<number>\d{1,9}))?\s*"
    rf"\{{\s*(?P<command>printf?)\s*\(?(?P<terms>(?:(?:{_TERM})\s*+,?\s*+)++)\)?[\s;]*\}}\s*"
)


def awk(call: Call) -> None:
    """Run `[BEGIN {RS=","}] [/PATTERN/ | NR==N] {print[f] TERMS}`."""
    options, (text, *paths) = call.options("F:")
    program = _PROGRAM.fullmatch(known(text))
    if not program or len(options.get("F", " ")) != 1:
        raise UndecidableError
    separators = {"FS": options.get("F", " "), "RS": "\n", program["separator"]: program["value"]}
    pattern = patterns.from_posix(program["pattern"] or "", extended=True)
    content = flatten(call.exact_input(paths))
    output = ""
    records = content.removesuffix(separators["RS"]).split(separators["RS"]) if content else []
    for number, record in enumerate(records, 1):
        if patterns.search(pattern, record) and int(program["number"] or number) == number:
            fields = record.split(separators["FS"].strip(" ") or None) if record else []
            values = _values(program["terms"], [record, *fields], number)
            output += " ".join(values) + "\n" if program["command"] == "print" else _format(*values)
            limit(len(output))
    call.print(output)


def _values(terms: str, fields: list[str], number: int) -> list[str]:
    values = [""]
    variables = {f"${index}": field for index, field in enumerate(fields)}
    variables |= {"$NF": fields[-1], "NF": str(len(fields) - 1), "NR": str(number)}
    for term in re.findall(f"{_TERM}|,", terms):
        if term == ",":
            values.append("")
        elif term.startswith('"'):
            values[-1] += unescape(term[1:-1].replace('\\"', '"'))
        else:
            name, *offset = re.split(r"(?=[-+])", "".join(term.split()))
            value = variables.get(name, "")
            values[-1] += str(int(value) + int(offset[0])) if offset else value
    return values


def _format(template: str, *values: str) -> str:
    rest = list(values)

    def convert(match: re.Match[str]) -> str:
        if match[1] not in "sdi":
            raise UndecidableError
        return rest.pop(0) if match[1] == "s" else str(int(rest.pop(0)))

    return re.sub("%(.)", convert, template)
