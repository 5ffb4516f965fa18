"""Reads the advice in a printed report, and edits the source of a model as its author would."""

import ast
import re
from collections import Counter
from collections.abc import Callable

from attrs import fields, frozen

from splitbrain import Budget

_CODE = r"(?P<code>(?:\n {4,}\S.*)+)"
_STEP_LISTING = r"(?m:^step +action.*(?:\n[ ─].*)*)"
#: The signs of advice that changes a model, which no unknown line of a report may have.
_SIGNS = (
    r"\b(?:write|declare)(?::| in | above | @)",
    r"\b(?:begin it with|add to the|Replace|Remove|Move)\b",
    r"@\w+\(",
    r"\b(?:holds|links|crash_mode|limits|bounds|voters|when)=",
    r"\bworld\.",
    r"^\S.*:\n    (?! |splitbrain)",
)
#: Sentences with those signs that advise no line.
_REMARKS = (
    r'The model does not claim to survive this; @tolerates\("\w+"\) would\.',
    r'(The model|It) declares \w+="[\w-]+"\.',
    r"these voters are a guess; @tolerates\(voters=\[\.\.\.\]\) names their roles",
    r"If it is required only of running nodes, skip those in world\.down\.",
    r"Move each rule of safety, .* for one node at a time, .* as in all\(\.\.\. .*\)",
    r"not varied, because they are not declared with bound\(\): .*",
)
#: The role that an author removes from the advised voters.
_NO_VOTER = "client"


class UnknownAdviceError(Exception):
    """A report advises an edit that `Source` cannot make."""


class Source:
    """The syntax tree of a file, and the name of the model in it."""

    def __init__(self, text, model):
        self.tree = ast.parse(text)
        self.model = model

    def text(self):
        return ast.unparse(ast.fix_missing_locations(self.tree))

    def declare_holds(self, prop, code, voters=None):
        """Replace the decorator of a property. Dots stand for its other arguments."""
        function = self._definition(prop)
        (old,) = function.decorator_list
        new = _expression(code.strip().removeprefix("@"))
        assert _name_of(old) == _name_of(new), code
        call = _as_call(old)
        if not new.args:
            call.keywords = []
        _set_keywords(call, new.keywords)
        function.decorator_list = [call]
        if voters:
            self.add_tolerance(voters)

    def begin_property(self, prop, preparation, code):
        function = self._definition(prop)
        for step in filter(None, preparation.removesuffix(", and ").split(", ")):
            self._prepare(function, step)
        start = 1 if ast.get_docstring(function) else 0
        function.body[start:start] = _statements(code)

    def _prepare(self, function, step):
        (decorator,) = function.decorator_list
        if step == "give it a last parameter `world`":
            function.args.args.append(ast.arg("world"))
        elif step.endswith("with @infinitely_often") and _name_of(decorator) == "eventually":
            self._import("infinitely_often")
            call = _as_call(decorator)
            call.func = ast.Name("infinitely_often")
            function.decorator_list = [call]
        else:
            raise UnknownAdviceError(step)

    def write_tolerance(self, code, parent=None):
        """Put the lines above the model's class, with the arguments of a parent's declaration."""
        *imports, decorator = code.strip().splitlines()
        model = self._definition(self.model)
        position = self.tree.body.index(model)
        self.tree.body[position:position] = _statements("\n".join(imports))
        call = _expression(decorator.strip().removeprefix("@"))
        if parent:
            _merge(call, _expression(ast.unparse(self._tolerance_of(parent))))
        model.decorator_list.insert(0, call)

    def add_tolerance(self, code, owner=None):
        """Extend a declaration, or begin one if the report has advised that just before."""
        code = code.strip().removeprefix("@")
        addition = _expression(code if code.startswith("tolerates(") else f"tolerates({code})")
        addition.args = [each for each in addition.args if each.value is not ...]
        for keyword in addition.keywords:
            if keyword.arg == "voters":
                roles = keyword.value
                roles.elts = [each for each in roles.elts if each.value != _NO_VOTER]
        owners = [owner] if owner else [each.name for each in self._classes()]
        if call := next(filter(None, map(self._tolerance_of, owners)), None):
            _merge(call, addition)
            return
        parent = next(
            (each.name for each in self._classes() if self._tolerance_of(each.name)), None
        )
        self.write_tolerance(f"from splitbrain import tolerates\n@{ast.unparse(addition)}", parent)

    def write_environment(self, code):
        self._import("Environment")
        self._definition(self.model).body += _statements(code)

    def extend_environment(self, code):
        nodes = (node for each in self._classes() for node in ast.walk(each))
        calls = (node for node in nodes if isinstance(node, ast.Call))
        call = next(each for each in calls if _name_of(each) == "Environment")
        _set_keywords(call, _expression(f"Environment({code})").keywords)

    def replace_limit(self, timer, code):
        call = self._decorator_of_timer(timer)
        call.keywords = [each for each in call.keywords if each.arg != "limit"]
        _set_keywords(call, _expression(f"timeout({code.strip()})").keywords)

    def move_limit(self, timer):
        keywords = self._decorator_of_timer(timer).keywords
        conditions = [_applied(each.value) for each in keywords if each.arg in ("when", "limit")]
        self.replace_limit(timer, f"when=lambda self, s: {' and '.join(conditions)}")

    def _decorator_of_timer(self, timer):
        members = (member for each in self._classes() for member in each.body)
        methods = (each for each in members if getattr(each, "name", "") == timer)
        return next(each.decorator_list[0] for each in methods if each.decorator_list)

    def _import(self, name):
        start = 1 if ast.get_docstring(self.tree) else 0
        self.tree.body[start:start] = _statements(f"from splitbrain import {name}")

    def _definition(self, name):
        return next((each for each in self.tree.body if getattr(each, "name", "") == name), None)

    def _classes(self):
        """The model, and then its ancestors in this file."""
        cls = self._definition(self.model)
        while cls:
            yield cls
            cls = self._definition(ast.unparse(cls.bases[0]))

    def _tolerance_of(self, name):
        decorators = self._definition(name).decorator_list
        return next((each for each in decorators if _name_of(each) == "tolerates"), None)


def _expression(code):
    return ast.parse(code, mode="eval").body


def _statements(code):
    lines = [line.removeprefix("    ") for line in code.splitlines()]
    return ast.parse("\n".join(lines)).body


def _applied(condition):
    """The call of a timer's condition, which is a method or a lambda."""
    takes_model = not isinstance(condition, ast.Lambda) or len(condition.args.args) == 2
    return f"({ast.unparse(condition)})({'self, s' if takes_model else 's'})"


def _as_call(decorator):
    return decorator if isinstance(decorator, ast.Call) else ast.Call(decorator, [], [])


def _name_of(decorator):
    """Without the module, which an author keeps as it is."""
    return ast.unparse(_as_call(decorator).func).rpartition(".")[2]


def _set_keywords(call, keywords):
    call.keywords = [*{each.arg: each for each in (*call.keywords, *keywords)}.values()]


def _merge(call, addition):
    call.args[:0] = addition.args
    present = {each.arg: each.value for each in call.keywords}
    for keyword in addition.keywords:
        if isinstance(entries := present.get(keyword.arg), ast.Dict):
            keyword.value.keys[:0] = entries.keys
            keyword.value.values[:0] = entries.values
    _set_keywords(call, addition.keywords)


_HOLDS = r"(?P<code>\n    @\w+\(.*holds=.*)"
_ALWAYS = r"If (?P<prop>\w+) must hold without a majority too, as a rule of safety does, write:"
#: Each kind of advice, and its edit, which takes the named groups.
_KINDS = (
    (_ALWAYS + _HOLDS, Source.declare_holds),
    (
        rf"{_ALWAYS}\n.*\nIf it needs a majority, write:{_HOLDS}"
        r"(?:\nThe second needs @tolerates\((?P<voters>.*)\), without any role .*)?",
        Source.declare_holds,
    ),
    (
        r"(?P<prop>\w+) fails while a node is .*\n"
        rf"If it (?:needs a majority|is not required during one), write:{_HOLDS}",
        Source.declare_holds,
    ),
    (
        r"(?P<prop>\w+) fails only for nodes .*\. If they need not meet it, "
        rf"(?P<preparation>.*)begin it with:{_CODE}",
        Source.begin_property,
    ),
    (
        rf".* write above the model's class:{_CODE}"
        r"(?:\nThat replaces the @tolerates of (?P<parent>\w+), so copy its arguments too\.)?",
        Source.write_tolerance,
    ),
    (rf".* add to the @tolerates of (?P<owner>\w+):{_CODE}", Source.add_tolerance),
    (r"if nodes only crash for good, declare (?P<code>@tolerates\(.*\))", Source.add_tolerance),
    (
        r"import Environment from splitbrain, and write in the model: (?P<code>environment = .*)",
        Source.write_environment,
    ),
    (r"write in the model's Environment: (?P<code>.*)", Source.extend_environment),
    (
        rf"Replace the (?:when= and )?limit= of the timer (?P<timer>\w+) by:{_CODE}",
        Source.replace_limit,
    ),
    (
        r"Move the condition in the limit= of the timer (?P<timer>\w+) into its when=\.",
        Source.move_limit,
    ),
)


@frozen
class Advice:
    """One edit that a report advises."""

    edit: Callable
    arguments: dict

    @property
    def code(self):
        """The advised lines, or the name of an edit that has none."""
        code = self.arguments.get("code", self.edit.__name__)
        return "; ".join(line.strip() for line in code.strip().splitlines())

    @property
    def exempts_nodes(self):
        return "for each in" in self.code

    def pasted(self, text, model):
        """The source of a file after the edit."""
        source = Source(text, model)
        self.edit(source, **self.arguments)
        return source.text()


def advice_in(report):
    """Each edit that a report advises. Raises `UnknownAdviceError` for one of another kind."""
    found = []
    unread = list(report)
    for pattern, edit in _KINDS:
        for match in re.finditer(pattern, report):
            found.append(Advice(edit, match.groupdict()))
            unread[match.start() : match.end()] = "\n" * len(match[0])
    rest = re.sub("|".join((_STEP_LISTING, *_REMARKS)), "", "".join(unread))
    if sign := re.search("|".join(_SIGNS), rest, re.MULTILINE):
        start = rest.rfind("\n", 0, sign.start()) + 1
        raise UnknownAdviceError(rest[start:].partition("\n")[0])
    return found


@frozen
class Finding:
    """A run in the report of a deep check."""

    #: "violated", "known limit" or "undetermined".
    label: str
    #: The arguments of its printed command.
    command: str

    @property
    def faults(self):
        """How many faults of each kind its command allows."""
        budgets = {each.name.replace("_", "-") for each in fields(Budget)}
        options = re.findall(r"--([a-z-]+) (\d+)", self.command)
        return Counter({name: int(count) for name, count in options if name in budgets})


def findings_in(report, prop):
    """The findings about one property."""
    pattern = rf"^(violated|known limit|undetermined): {prop} .*\n  splitbrain (.*)"
    return [Finding(*match.groups()) for match in re.finditer(pattern, report, re.MULTILINE)]
