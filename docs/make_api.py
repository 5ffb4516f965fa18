"""Rewrites the API reference from the docstrings: `python docs/make_api.py`.

Griffe, the library behind mkdocstrings, reads the sources and parses the Google-style docstrings. The
result is stored as plain Markdown, so that the page can also be read in a clone.
"""

import inspect
import re
from collections.abc import Iterator
from functools import cache
from importlib.util import find_spec
from itertools import groupby
from pathlib import Path
from pkgutil import resolve_name
from textwrap import indent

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
#: A longer signature gets one line for each parameter.
MAX_SIGNATURE_COLUMNS = 88
#: A shorter item is repeated, because it is quicker to read than a link is to follow.
MIN_LINKED_ITEM_WORDS = 11
#: The results and errors that the page states once, in its introduction or in that of a section.
STATED_ONCE = {
    "A decorator for a method of the model.",
    "A decorator that turns the function into a property.",
    "The step that was taken.",
    "An argument is invalid.",
    "The model is invalid.",
}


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


def anchor(title: str) -> str:
    """Return the fragment that the site and Git hosts give to a heading."""
    return "#" + title.lower().replace(".", "")


class Source(str):
    """Text that `inspect.Signature` prints without quotes."""

    def __repr__(self) -> str:
        return str(self)


def signature(path: str, entry: griffe.Object, with_types: bool) -> str:
    """Write the call of a function or class. It is imported, because attrs generates constructors."""
    parameters = []
    for parameter in inspect.signature(resolve_name(path)).parameters.values():
        if parameter.name == "self":
            continue
        annotation = parameter.empty
        if with_types:
            annotation = Source(entry.parameters[parameter.name].annotation)
        default = parameter.default
        if default is not parameter.empty:
            default = Source(repr(default).replace("NOTHING", "...").replace("'", '"'))
        parameters.append(parameter.replace(annotation=annotation, default=default))
    name = path.rpartition(".")[2]
    arguments = str(inspect.Signature(parameters))[1:-1]
    result = f" -> {entry.returns}" if with_types else ""
    call = f"{name}({arguments}){result}"
    if len(call) > MAX_SIGNATURE_COLUMNS:
        # A comma inside a type is not followed by the name of a parameter.
        lines = re.split(r", (?=[*/]|[a-z_]+(?:[:=,]|$))", arguments)
        call = "\n".join([f"{name}(", *(f"    {line}," for line in lines), f"){result}"])
    return f"```python\n{call}\n```"


class Reference:
    """Writes entries in Markdown, with links among them."""

    def __init__(self, paths: list[str]) -> None:
        #: The heading of each entry, by the path of its definition.
        self.titles: dict[str, str] = {}
        #: The link target of each name that a docstring can mention.
        self.anchors: dict[str, str] = {}
        #: The heading under which each parameter or attribute first appears, by its whole item.
        self.first_titles: dict[str, str] = {}
        for path in paths:
            *_, module, name = path.split(".")
            entry = definition(path)
            is_taken = anchor(name) in self.anchors.values()
            title = f"{module}.{name}" if is_taken else name
            self.titles[entry.path] = title
            self.anchors.setdefault(name, anchor(title))
            for member in entry.members:
                self.anchors.setdefault(f"{name}.{member}", anchor(title))
            for member in members(entry).values():
                if member.is_function:
                    self.anchors[f"{name}.{member.name}"] = anchor(f"{title}.{member.name}")

    def entry(self, path: str) -> Iterator[str]:
        """Yield the paragraphs of a function, a constant, or a class with its methods."""
        entry = definition(path)
        title = self.titles[entry.path]
        origin = f"*{entry.kind.value}* `{path}`"
        for base in getattr(entry, "bases", ()):
            if base.canonical_path in self.titles:
                origin += f", a subclass of {self.type(base)}"
        yield f"### {title}"
        yield origin
        yield from self.body(title, path, entry)
        for name, member in members(entry).items():
            if member.is_function:
                yield f"#### {title}.{name}"
                yield from self.body(f"{title}.{name}", f"{path}.{name}", member)

    def body(self, title: str, path: str, entry: griffe.Object) -> Iterator[str]:
        """Yield the signature and the sections of one docstring."""
        found = {kind: section.value for kind, section in sections(entry).items()}
        parameters = found.pop("parameters", [])
        if "classmethod" in entry.labels:
            yield "*class method*"
        if parameters or entry.name in MODEL_BASES:
            yield signature(path, entry, with_types=False)
        elif entry.is_function:
            yield signature(path, entry, with_types=True)
        yield self.prose(found.pop("text"))
        described = {each.name: self.field(entry, each) for each in parameters}
        yield from titled("Parameters", self.link_repeated(title, described))
        attributes = {each.name: self.field(entry, each) for each in found.pop("attributes", [])}
        for name, member in members(entry).items():
            if member.is_attribute and name not in described:
                attributes[name] = self.item(name, member.annotation, member.docstring.value)
        yield from titled("Attributes", self.link_repeated(title, attributes))
        for result in found.pop("returns", []):
            if result.description not in STATED_ONCE:
                yield from titled("Returns", [self.item("", entry.returns, result.description)])
        errors = [each for each in found.pop("raises", []) if each.description not in STATED_ONCE]
        yield from titled(
            "Raises", [self.item("", each.annotation, each.description) for each in errors]
        )
        if example := found.pop("admonition", None):
            yield from titled(example.kind.capitalize(), [example.contents])
        if found:
            raise ValueError(f"{path}: the reference cannot show the sections {', '.join(found)}")

    def link_repeated(self, title: str, items: dict[str, str]) -> list[str]:
        """Return the items of an entry, with links in place of those that an earlier entry has."""
        for item in items.values():
            if len(item.split()) >= MIN_LINKED_ITEM_WORDS:
                self.first_titles.setdefault(item, title)
        lines = []
        for first, names in groupby(items, lambda name: self.first_titles.get(items[name], title)):
            if first == title:
                lines.extend(items[name] for name in names)
            else:
                head = ", ".join(f"**`{name}`**" for name in names)
                lines.append(f"- {head}: See [`{first}`]({anchor(first)}).")
        return lines

    def field(self, entry: griffe.Object, field: griffe.DocstringNamedElement) -> str:
        """Write a parameter or attribute. In an attrs class, the attribute has the type of both."""
        function = entry.members.get("__init__", entry)
        declared = function.parameters if function.is_function else entry.members
        return self.item(field.name, declared[field.name].annotation, field.description)

    def item(self, name: str, annotation: griffe.Expr | str | None, description: str) -> str:
        """Write one item of a list, with a name, a type or both."""
        if not name:
            head = f"*{self.type(annotation)}*"
        elif annotation:
            head = f"**`{name}`** (*{self.type(annotation)}*)"
        else:
            head = f"**`{name}`**"
        text = indent(self.prose(description), "    ").lstrip()
        if "\n\n" in text:
            # Without a blank line, the next item would continue a nested list.
            text += "\n"
        return f"- {head}: {text}"

    def type(self, annotation: griffe.Expr | str) -> str:
        """Write a type. Entries become links, and other aliases are replaced by their values."""
        if isinstance(annotation, str):
            return annotation.replace("'", '"').replace("[", r"\[").replace("]", r"\]")
        if not isinstance(annotation, griffe.ExprName):
            if annotation.canonical_path == "typing.ClassVar":
                return self.type(annotation.slice)
            return "".join(self.type(part) for part in annotation.iterate(flat=True))
        name = annotation.name
        path = annotation.canonical_path
        # The path of a type parameter ends with its name in brackets.
        if path.startswith("splitbrain.") and not path.endswith("]"):
            target = definition(path)
            if target.path in self.titles:
                return f"[{name}]({anchor(self.titles[target.path])})"
            if target.is_attribute and not isinstance(target.value, griffe.ExprCall):
                return self.type(target.value)
        elif path == name and name in self.anchors:
            # A docstring can name an exception that its module does not import.
            return f"[{name}]({self.anchors[name]})"
        return name

    def prose(self, text: str) -> str:
        """Link each name in backticks that has an entry."""

        def link(code: re.Match[str]) -> str:
            target = self.anchors.get(code[1])
            return f"[{code[0]}]({target})" if target else code[0]

        return re.sub(r"`([^`]+)`", link, text)


def titled(title: str, items: list[str]) -> Iterator[str]:
    """Yield a title and its items, unless there are none."""
    if items:
        yield f"**{title}**"
        yield "\n".join(items)


def made(page: str) -> str:
    """Return the page with its generated parts rewritten."""
    reference = Reference(listed_paths(page))

    def rewrite(part: re.Match[str]) -> str:
        paragraphs = [text for path in listed_paths(part[0]) for text in reference.entry(path)]
        return "\n\n".join([part[1].rstrip(), *paragraphs, part[4]])

    return PART.sub(rewrite, page)


if __name__ == "__main__":
    PAGE.write_text(made(PAGE.read_text(encoding="utf-8")), encoding="utf-8")
