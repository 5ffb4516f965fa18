"""Upstart jobs."""

import re

from splitbrain.configuration.shell.text import Line, Text


def script(job: Text) -> Text:
    """Return a shell script that sets a job's variables and runs its start commands."""
    sections: dict[str, list[Line]] = {"env": [], "pre-start": [], "": []}
    inside = None
    continued = False
    for line in job:
        stanza = re.match(r"\s*((?:pre|post)-\w+|)\s*(script\s*$|exec\s)", line.text)
        if inside is not None and line.text.split() == ["end", "script"]:
            inside = None
        elif inside is not None:
            sections.get(inside, []).append(line)
        elif stanza and stanza[2].startswith("script"):
            inside = stanza[1]
        elif stanza:
            command = line.text[stanza.end() :]
            sections.get(inside := stanza[1], []).append(line._replace(text=command))
            continued = True
        elif variable := re.match(r"(?s)\s*env\s+(\w+=.*)", line.text):
            sections["env"].append(line._replace(text=f"export {variable[1]}"))
        if continued and not line.text.endswith("\\\n"):
            inside = None
            continued = False
    before = sections["pre-start"]
    if before:
        before = [Line("(:\n", before[0].place), *before, Line("\n)\n", before[0].place)]
    return (*sections["env"], *before, *sections[""])
