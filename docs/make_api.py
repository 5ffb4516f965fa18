"""Rewrites the API reference from the docstrings: `python docs/make_api.py`.

The page has signatures and summaries, because `help()` prints the rest of a docstring.

Griffe, the library behind mkdocstrings, reads the sources and parses the Google-style docstrings. The
result is stored as plain Markdown, so that the page can also be read in a clone.
"""

import inspect
import re
from collections.abc import Iterator
from functools import cache
from importlib.util import find_spec
from pathlib import Path
from pkgutil import resolve_name
from textwrap import fill, indent

import griffe

PAGE = Path(__file__).resolve().parent / "authors/api-reference.md"
#: A generated part of the page. Its comment names a module, and then members of that module.
PART = re.compile(r"(<!-- made from docstrings: (\S+) ([^\n]+) -->\n).*?(<!-- end -->)", re.DOTALL)
#: Internal base classes, whose members are listed under their public subclasses.
MERGED_BASES = {"Adapter", "LockModel"}
#: The classes whose parameters are described as attributes, because `splitbrain show` reads those.
MODEL_BASES = {"Protocol", "Contenders"}
#: The members that have a docstring, but that only the checker uses or that their class describes.
OMITTED = {
    "Budget": {
        "has_shares",
        "is_finite",
        "has_crashes",
        "cuts_links",
        "has_passing_outages",
        "has_outages",
        "allows",
        "singles_out",
        "plain",
        "check_roles",
    },
    "Contenders": {
        "continues",
        "doubt",
        "skipped_polls",
        "fault_budgets",
        "program",
        "calibration",
        "state_graph",
        "with_bounds",
    },
    "Coordinated": {"expire", "expire_left"},
    "Environment": {
        "heals_at_rest",
        "has_abrupt_crashes",
        "has_last_copies",
        "has_lossy_outages",
        "has_one_way_cuts",
        "looks_at_senders",
    },
    "Kubernetes": {"client"},
    "Leased": {"end_for_holder", "end_for_others", "drift"},
    "Log": {"read", "append", "may_return"},
    "Plain": {"client"},
    "Redis": {"client"},
    "Register": {"read", "write", "compare_and_set"},
    "Simulation": {"at", "from_plan", "from_stored", "with_plan", "follow", "retrace"},
    "Trace": {"claim", "length", "inputs", "auxiliary", "timeline", "harness", "log"},
    "SystemSpec": {
        "model",
        "image",
        "mentioned",
        "is_subject_of",
        "is_name",
        "may_be_cluster",
        "is_started_by",
    },
    "Timed": {"advance", "miss_timers"},
}
#: The classes whose parameters the page describes, because they define the fault model.
DETAILED = {"Environment", "Budget"}
#: The classes of plug-ins, whose authors read the source. The page only names their members.
BRIEF = {"SystemSpec", "Driver"}
SIGNATURE_COLUMNS = 100


@cache
def read_module(name: str) -> griffe.Module:
    """Parse one module. Python locates it, because the folders are installed under other names."""
    file = Path(find_spec(name).origin)
    if file.with_suffix(".pyi").exists():
        file = file.with_suffix(".pyi")
    source = file.read_text(encoding="utf-8")
    lines = griffe.LinesCollection()
    lines[file] = source.splitlines()
    # This extension reads the `#:` comments above attributes.
    extensions = griffe.load_extensions("griffe_sphinx")
    return griffe.visit(name, file, source, extensions=extensions, lines_collection=lines)


def definition(path: str) -> griffe.Object:
    """Follow the imports from a member of a module to its definition."""
    module, _, name = path.rpartition(".")
    member = read_module(module).members[name]
    return definition(member.target_path) if member.is_alias else member


def members(owner: griffe.Object) -> dict[str, griffe.Object]:
    """Return the public members of a class that have a docstring."""
    found = {}
    for base in getattr(owner, "bases", ()):
        if str(base) in MERGED_BASES:
            found.update(definition(base.canonical_path).members)
    if owner.is_class:
        found.update(owner.members)
    omitted = OMITTED.get(owner.name, ())
    return {
        name: member
        for name, member in found.items()
        if member.docstring and not name.startswith("_") and name not in omitted
    }


def sections(entry: griffe.Object) -> dict[str, griffe.DocstringSection]:
    """Parse a docstring into its sections, by kind."""
    parsed = entry.docstring.parse(
        "google", warnings=False, returns_multiple_items=False, returns_named_value=False
    )
    by_kind = {section.kind.value: section for section in parsed}
    if len(by_kind) < len(parsed):
        raise ValueError(f"{entry.path}: the docstring has two sections of one kind: merge them")
    return by_kind


def listed_paths(page: str) -> list[str]:
    """Return the import path of each entry that a page asks for."""
    return [f"{part[2]}.{name}" for part in PART.finditer(page) for name in part[3].split()]


class Source(str):
    """Text that `inspect.Signature` prints without quotes."""

    def __repr__(self) -> str:
        return str(self)


def signature(path: str) -> str:
    """Write the parameters of an entry. It is imported, because attrs generates constructors."""
    parameters = []
    for parameter in inspect.signature(resolve_name(path)).parameters.values():
        default = parameter.default
        if default is not parameter.empty:
            default = Source(repr(default).replace("NOTHING", "...").replace("'", '"'))
        if parameter.name != "self":
            parameters.append(parameter.replace(annotation=parameter.empty, default=default))
    return str(inspect.Signature(parameters))


def summary(entry: griffe.Object) -> str:
    """Return the first paragraph of a docstring."""
    return entry.docstring.value.partition("\n\n")[0].replace("\n", " ")


def paragraphs(path: str, title: str) -> Iterator[str]:
    """Yield the entry of a function, a constant, or a class with its members."""
    entry = definition(path)
    found = {kind: section.value for kind, section in sections(entry).items()}
    is_callable = entry.is_function or "parameters" in found or entry.name in MODEL_BASES
    call = path + signature(path) if is_callable else path
    yield f"### {title}"
    yield f"```python\n{fill(call, SIGNATURE_COLUMNS, subsequent_indent='    ')}\n```"
    yield summary(entry)
    if attributes := found.get("attributes"):
        yield f"Attributes: {', '.join(f'`{each.name}`' for each in attributes)}."
    if entry.name in BRIEF:
        names = ", ".join(f"`{name}`" for name in members(entry))
        yield f"Its source describes these members: {names}."
        return
    items = []
    if entry.name in DETAILED:
        for each in found["parameters"]:
            items.append(f"- `{each.name}`: {indent(each.description, '    ').strip()}")
    for name, member in members(entry).items():
        parameters = signature(f"{path}.{name}") if member.is_function else ""
        items.append(f"- `{name}{parameters}`: {summary(member)}")
    if items:
        yield "\n".join(items)


def titles_of(paths: list[str]) -> dict[str, str]:
    """Return the heading of each entry. It names the module if an earlier heading has its anchor."""
    titles: dict[str, str] = {}
    for path in paths:
        *_, module, name = path.split(".")
        is_taken = name.lower() in map(str.lower, titles.values())
        titles[path] = f"{module}.{name}" if is_taken else name
    return titles


def made(page: str) -> str:
    """Return the page with its generated parts rewritten."""
    titles = titles_of(listed_paths(page))

    def rewrite(part: re.Match[str]) -> str:
        texts = [text for path in listed_paths(part[0]) for text in paragraphs(path, titles[path])]
        return "\n\n".join([part[1].rstrip(), *texts, part[4]])

    return PART.sub(rewrite, page)


if __name__ == "__main__":
    PAGE.write_text(made(PAGE.read_text(encoding="utf-8")), encoding="utf-8")
