"""Java system properties, from `-D` options and from the variables that carry them."""

import re
from collections.abc import Iterator, Sequence

from attrs import evolve

from splitbrain.configuration.process import Process
from splitbrain.configuration.settings import Setting

#: The name of a setting that stands for unresolved options, which may define any property.
ANY_PROPERTY = "JVM options"
_WORD = re.compile(r"""(?:"[^"]*"|'[^']*'|\$\{[^}]*\}|\S)+""")
_TAKES_VALUE = (
    "-cp",
    "-classpath",
    "--class-path",
    "-p",
    "--module-path",
    "--add-opens",
    "--add-exports",
    "--add-modules",
)


def split_options(variable: Setting) -> Iterator[Setting]:
    """Split a variable into words. Each keeps only the unresolved references that it contains."""
    text = variable.value if isinstance(variable.value, str) else ""
    if elsewhere := tuple(name for name in variable.missing if name not in text):
        yield evolve(variable, value="", missing=elsewhere)
    for word in _WORD.findall(text):
        missing = tuple(name for name in variable.missing if name.split()[0] in word)
        yield evolve(variable, value=re.sub("[\"']", "", word), missing=missing)


def split_command(process: Process) -> tuple[Sequence[Setting], Sequence[Setting]]:
    """Return the options of the JVM and the arguments of the program."""
    if process.program != "java":
        return (), process.argv[1 if process.program else 0 :]
    words = process.argv
    options: list[Setting] = []
    for index in range(1, len(words)):
        word = words[index]
        previous = words[index - 1].text
        if previous in _TAKES_VALUE:
            continue
        is_main = word.text.endswith((".jar", ".war")) or previous == "-jar" or not word.missing
        if is_main and not word.text.startswith(("-", "@")):
            return options, words[index + 1 :]
        options.append(word)
    return options, ()


def system_properties(process: Process, launcher: Sequence[str] = ()) -> Iterator[Setting]:
    """Yield the properties of a process, lowest precedence first.

    launcher: the variables that its start script passes to `java`, in that order.
    """

    def words(*names: str) -> list[Setting]:
        variables = filter(None, map(process.environment.get, names))
        return [word for variable in variables for word in split_options(variable)]

    command = split_command(process)[0] if process.program == "java" else words(*launcher)
    for word in (
        *words("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS"),
        *command,
        *words("_JAVA_OPTIONS"),
    ):
        name, _, value = word.text.partition("=")
        if name.startswith("@"):
            yield evolve(word, name=ANY_PROPERTY, missing=(f"the argument file {name[1:]}",))
        elif word.missing and (not name.startswith("-") or re.match(r"-D.*\$", name)):
            yield evolve(word, name=ANY_PROPERTY)
        elif name.startswith("-D"):
            yield evolve(word, name=name[2:], value=value, form="-D")
