"""Control flow. Each construct maps a state to the states that may follow it."""

import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager

from attrs import evolve

from splitbrain.configuration.container import Programs
from splitbrain.configuration.diagnostics import unknown
from splitbrain.configuration.shell import conditions, syntax
from splitbrain.configuration.shell.alternatives import alternatives
from splitbrain.configuration.shell.builtin_commands import let
from splitbrain.configuration.shell.call import Call, content
from splitbrain.configuration.shell.dispatch import Dispatcher
from splitbrain.configuration.shell.expansion import WordExpander
from splitbrain.configuration.shell.filesystem import PROVIDE, File
from splitbrain.configuration.shell.merging import compact, join
from splitbrain.configuration.shell.state import WAITING, Launch, State
from splitbrain.configuration.shell.syntax import Block, CommandNode, Redirect
from splitbrain.configuration.shell.text import (
    LimitError,
    Text,
    is_known,
    limit,
    placeholder,
    split_lines,
)

#: The most commands that are interpreted for one script, over all paths.
MAX_STEPS = 20_000
#: After this many iterations of a `while` loop, whatever still changes becomes unknown.
MAX_ITERATIONS = 100

States = list[State]
Action = Callable[[State], States]


class Interpreter:
    """Interprets the commands of one container or script. Methods may change the given state."""

    def __init__(self, programs: Programs, image: str = "") -> None:
        self.dispatcher = Dispatcher(programs, image, self._block)
        self._steps = 0
        self._is_testing = False

    def command(self, words: Sequence[str], state: State) -> State:
        """Run a command to its end, and return its effects on `state`."""
        return self._finish(lambda start: self.dispatcher.command(words, start), state)

    def script(self, lines: Text, state: State) -> State:
        """Run a script to its end, and return its effects on `state`."""
        return self._finish(lambda start: self.dispatcher.interpret(lines, start), state)

    def _finish(self, action: Action, state: State) -> State:
        try:
            ends = action(evolve(state))
        except LimitError, RecursionError:
            state.give_up(
                "the script exceeds the limits on steps or size, so its effect is unknown"
            )
            return evolve(state, unparsed=state.unknown[0])
        return state.after(_join_ends(ends, state))

    def _expander(self, state: State) -> WordExpander:
        return WordExpander(state, self._capture)

    def _capture(self, body: Block, state: State) -> Text:
        match body:
            case [syntax.SimpleCommand(words=[], redirects=[Redirect(operator="<") as redirect])]:
                return Call(["cat"], state).input(
                    [self._expander(state).string(redirect.target.parts)]
                )
        with self._testing():  # Only some shells apply `set -e` in a substitution.
            end = join([state.after(end) for end in self._block(body, evolve(state, stdout=()))])
        state.flow = end.flow
        state.unanswered = end.unanswered
        state.files = end.files
        state.launches = end.launches
        state.unknown = end.unknown
        state.status = end.status
        return end.stdout or ()

    def _block(self, body: Block, state: State) -> States:
        return self._each(body, [state])

    def _each(self, body: Block, states: States) -> States:
        for node in body:
            ends = []
            for state in compact(states):
                if state.flow:
                    ends.append(state)
                else:
                    ends += self._statement(node, state)
            states = ends
        return states

    @contextmanager
    def _testing(self, *, is_testing: bool = True) -> Iterator[None]:
        """Suspend `set -e` for commands whose status the script tests."""
        outer = self._is_testing
        self._is_testing = outer or is_testing
        try:
            yield
        finally:
            self._is_testing = outer

    def _statement(self, node: CommandNode, state: State) -> States:
        """Run a node, and apply `set -e` after an unanswered request.

        Other failures may come from files that the deployment does not show, so they end no script.
        """
        ends = self._node(node, state)
        if not self._is_testing and _obeys_errexit(node):
            for end in ends:
                if end.is_held_up and not end.flow and "errexit" in end.options:
                    end.abort()
        return ends

    def _node(self, node: CommandNode, state: State) -> States:
        self._steps += 1
        limit(self._steps, MAX_STEPS)
        state.place = node.place
        state.aborted = False
        match node:
            case syntax.SimpleCommand():
                return self._simple(node, state)
            case syntax.CommandGroup(subshell=True):
                return self._subshell(node, state)
            case syntax.CommandGroup():
                return self._redirected(
                    node.redirects, lambda inner: self._block(node.body, inner), state
                )
            case syntax.Pipeline():
                return self._pipeline(node, state)
            case syntax.AndOrList():
                return self._chain(node, state)
            case syntax.If():
                then, otherwise = _partition(self._test(node.condition, state), node, True)
                otherwise = (
                    self._each(node.otherwise, otherwise) if node.otherwise else _succeed(otherwise)
                )
                return self._each(node.then, then) + otherwise
            case syntax.While():
                return self._loop(node, lambda head: self._test(node.condition, head), state)
            case syntax.For():
                return self._for(node, state)
            case syntax.CaseCommand():
                return self._case(node, state)
            case syntax.FunctionDefinition():
                state.functions = {**state.functions, node.name: node.body}
                state.status = 0
            case syntax.Calculation():
                let(self._expander(state).string(node.expression), state)
            case syntax.Conditional():
                self._conditional(node, state)
        return [state]

    def _test(self, condition: Block, state: State) -> States:
        """Run a condition. In `if $flag`, a variable that the script has set is `true` or `false`."""
        match condition:
            case [syntax.SimpleCommand(words=[syntax.Word(parts=[syntax.Parameter(name=name)])])]:
                if name in state.variables and state.value(name) == placeholder(name):
                    return [evolve(state, status=None)]
        with self._testing():
            return self._block(condition, state)

    def _subshell(self, node: syntax.CommandGroup, state: State) -> States:
        ends = [state.after(end) for end in self._block(node.body, evolve(state))]
        race = unknown(node.place, "a background job changes the file at an unknown time", PROVIDE)
        if node.background:
            for end in ends:
                end.flow = ""
                if end.unanswered > state.unanswered:
                    end.status = 0
                for path, file in end.files.changes.items():
                    if (old := state.files.at(path)) and old != file:
                        end.files = end.files.spoil(path, race)
        return ends

    def _conditional(self, node: syntax.Conditional, state: State) -> None:
        expander = self._expander(state)
        words = []
        previous = ""
        for word in node.words:
            expand = expander.pattern if previous in conditions.MATCHING else expander.string
            words.append(expand(word.parts))
            previous = word.raw
        state.status = conditions.status(conditions.evaluate(words, state, extended=True))

    def _simple(self, node: syntax.SimpleCommand, state: State) -> States:
        if variants := alternatives(node, state):
            branches = zip(variants, evolve(state, status=None).outcomes(node.place), strict=True)
            return [end for variant, (_, start) in branches for end in self._node(variant, start)]
        expander = self._expander(state)
        words = expander.fields(node.words)
        if words and node.words[0].raw in syntax.DECLARATIONS:
            return self._declaration(node, words, state)
        saved = {item.name: state.variables.get(item.name) for item in node.assignments if words}
        steps = self._steps
        for assignment in node.assignments:
            expander.assign(assignment)
        if not words:
            # The status is that of the last command substitution, if there is any.
            state.status = state.status if self._steps > steps else 0
            return self._redirected(node.redirects, lambda inner: [inner], state)
        temporary = {name: evolve(state.variable(name), exported=True) for name in saved}
        state.restore(saved)

        def run(inner: State) -> States:
            inner.restore(temporary)
            if words == ["exec"]:  # its redirections receive the output of all later commands
                inner.write(Call(words, inner).unknown_output())
            return self.dispatcher.command(words, inner)

        ends = self._redirected(node.redirects, run, state)
        for end in ends:
            end.restore(saved)
        return ends

    def _declaration(self, node: syntax.SimpleCommand, words: list[str], state: State) -> States:
        """Expand the values in the outer scope, and assign them in the declared one."""
        values = {}
        attributes = "".join(word for word in words if word.startswith("-"))
        for assignment in node.assignments:
            name = assignment.name
            outer = state.variables.get(name)
            if "A" in attributes or "i" in attributes:
                state.restore({name: evolve(state.variable(name), attributes=attributes)})
            self._expander(state).assign(assignment)
            values[name] = state.variable(name).items
            state.restore({name: outer})
        self.dispatcher.command([*words, *values], state, functions=False)
        for name, items in values.items():
            state.assign(name, items)
        return [state]

    def _redirected(self, redirects: Sequence[Redirect], action: Action, state: State) -> States:
        stdin = state.stdin
        stdout = state.stdout
        place = state.place
        reads = False
        target = None
        for redirect in redirects:
            if redirect.operator[0] == ">" or redirect.operator == "<>":
                target = self._open(redirect, state) or target
            elif redirect.descriptor in ("", "0"):
                reads = True
                state.stdin = self._input(redirect, state)
        if target:
            state.stdout = None if target == "/dev/null" else ()
        ends = action(state)
        for end in ends:
            if reads:
                end.stdin = stdin
            if target:
                if end.stdout is not None:
                    end.files = end.files.append(target, end.stdout, place)
                end.stdout = stdout
        return ends

    def _input(self, redirect: Redirect, state: State) -> Text | None:
        expander = self._expander(state)
        if redirect.operator in ("<", "<&"):
            lines = content(expander.string(redirect.target.parts), state)
            return Call(["cat"], state).unknown_output() if lines is None else lines
        result = []
        size = 0
        state.options |= {"document"}
        words = [redirect.target] if redirect.operator == "<<<" else redirect.lines
        for word in words:
            text = expander.string(word.parts) + "\n"
            limit(size := size + len(text))
            result += [*split_lines(text, word.places)]
        state.options -= {"document"}
        return tuple(result)

    def _open(self, redirect: Redirect, state: State) -> str | None:
        """Open a file for writing, and return its path if it receives standard output."""
        path = " ".join(self._expander(state).fields([redirect.target])) or placeholder("file")
        duplicate = redirect.operator == ">&" and (path.isdecimal() or path == "-")
        if path == "/dev/stdout" or (duplicate and path == "1"):
            return None
        path = "/dev/null" if duplicate else state.files.resolve(path)
        if redirect.descriptor not in ("", "1", "&") or redirect.operator == "<>":
            problem = unknown(state.place, "this redirection is not interpreted", PROVIDE)
            state.files = state.files.spoil(path, problem)
            return None
        if redirect.operator != ">>":
            state.files = state.files.put(path, File(), state.place)
        return path

    def _pipeline(self, node: syntax.Pipeline, state: State) -> States:
        if len(node.stages) == 1:
            with self._testing():
                ends = self._node(node.stages[0], state)
        else:
            current = evolve(state)
            statuses = []
            for stage in node.stages[:-1]:
                current.stdin = self._capture([stage], current)
                statuses.append(current.status)
            ends = [
                evolve(state.after(end), stdin=state.stdin)
                for end in self._node(node.stages[-1], current)
            ]
            for end in ends:
                if "pipefail" in state.options and end.status == 0:
                    end.status = next((code for code in reversed(statuses) if code != 0), 0)
        for end in ends:
            if node.negated and end.status is not None and not end.flow:
                end.status = int(not end.status)
        return ends

    def _chain(self, node: syntax.AndOrList, state: State) -> States:
        with self._testing():
            states = self._node(node.first, state)
        previous = node.first
        tested = False
        for expected, command in node.rest:
            tested = tested or _is_test(previous)
            taken, skipped = _partition(states, previous, expected)
            for end in skipped:
                end.aborted = end.aborted or (expected and not end.flow and not tested)
            with self._testing(is_testing=command is not node.rest[-1][1]):
                states = self._each([command], taken) + skipped
            previous = command
        return states

    def _case(self, node: syntax.CaseCommand, state: State) -> States:
        subject = self._expander(state).string(node.subject.parts)
        ends = []
        for words, body in node.branches:
            expander = self._expander(state)
            truths = (conditions.matches(expander.pattern(word.parts), subject) for word in words)
            state.status = conditions.status(conditions.any_of(truths))
            taken, skipped = _partition([state], node, True)
            ends += self._each(body, taken)
            if not skipped:
                return ends
            (state,) = skipped
        return ends + _succeed([state])

    def _for(self, node: syntax.For, state: State) -> States:
        everything = syntax.Word((syntax.Parameter("@", True),), "$@", (node.place,))
        items = []
        countable = True
        words = [everything] if node.words is None else node.words
        for word in words:
            fields = self._expander(state).fields([word])
            items += fields
            single = all(part.quoted for part in word.parts) and "@" not in word.raw
            # A run-time value is part of one line, so it adds no item to the lines of `env`.
            lines = state.lookup("IFS") == "\n" and all(re.match(r"\w+=", f) for f in fields)
            countable = countable and (single or lines or is_known("".join(fields)))

        def advance(head: State) -> States:
            head.assign(node.name, placeholder(node.name))
            head.status = None
            return [head]

        if not countable:
            return self._loop(syntax.While(node.place, (), node.body), advance, state)
        heads = _succeed([state])
        ends: States = []
        for item in items:
            for head in heads:
                head.assign(node.name, item)
            heads = _next_iteration(self._each(node.body, heads), ends)
        return ends + heads

    def _loop(self, node: syntax.While, test: Action, head: State) -> States:
        """Iterate to a fixed point, widening once the number of iterations is undecidable."""
        ends: States = []
        budget = self._steps + MAX_STEPS // 10
        for iteration in range(MAX_ITERATIONS + 20):
            taken, skipped = _partition(test(evolve(head)), node, node.expected)
            ends += _succeed(skipped)
            heads = self._each(node.step, _next_iteration(self._each(node.body, taken), ends))
            if not heads:
                return ends
            following = join(heads)
            undecidable = iteration and not all(end.aborted for end in ends)
            if undecidable or iteration >= MAX_ITERATIONS or self._steps > budget:
                following = join([head, following], node.place)
            if following == head:
                return ends or [evolve(head, flow=_endless(head, following), status=0)]
            head = following
        raise LimitError


def _join_ends(ends: States, state: State) -> State:
    """Join the paths through a script that began in `state`."""
    # A path that aborts, or starts no server where others do, describes no running cluster.
    started = [end for end in ends if _starts_server(end)]
    problems = [
        end.unknown for end in ends if end.unknown and not end.status and end not in started
    ]
    setups = _setups(ends)
    result = join(_unless_aborted(started or _unless_idle(ends, state)))
    if started and problems and not state.host:
        result.launches = tuple(
            evolve(launch, state=evolve(launch.state, unknown=problems[0]))
            for launch in result.launches
        )
    # Another subcommand may build the image.
    result.launches = (*(x for x in result.launches if x.kind != "setup"), *setups)
    return result


def _starts_server(end: State) -> bool:
    return any(launch.kind in ("server", "container") for launch in end.launches)


def _unless_idle(ends: States, state: State) -> States:
    """Return the paths that have an effect, or all if none has."""
    return [end for end in ends if not _does_nothing(end, state)] or ends


def _unless_aborted(ends: States) -> States:
    """Return the paths that do not abort, or all if each does."""
    return [end for end in ends if not end.aborted] or ends


def _setups(ends: States) -> list[Launch]:
    """Return each build or Compose command once. It is conditional if a completed path lacks it."""
    setups = [x for end in ends for x in end.launches if x.kind == "setup"]
    setups = [x for index, x in enumerate(setups) if x not in setups[:index]]
    for index, setup in enumerate(setups):
        if not all(end.aborted or setup in end.launches for end in ends):
            setups[index] = evolve(setup, condition=setup.condition or setup.state.place)
    return setups


def _endless(head: State, following: State) -> str:
    """Return the flow after a loop that repeats one state for ever."""
    if any(launch.kind == "server" for launch in head.launches):
        return "exit"
    # Before any server runs, it waits for another process to end it, unless that one is down.
    return WAITING if following.unanswered > head.unanswered else ""


def _obeys_errexit(node: CommandNode) -> bool:
    if isinstance(node, syntax.Pipeline):
        return not node.negated
    return isinstance(node, syntax.SimpleCommand | syntax.Conditional)


def _partition(states: Iterable[State], node: CommandNode, expected: bool) -> tuple[States, States]:
    """Split states into those whose last command had the expected outcome, and the others."""
    taken: States = []
    skipped: States = []
    for state in compact(states, by_status=True):
        outcomes = [(not expected, state)] if state.flow else state.outcomes(node.place)
        for success, branch in outcomes:
            (taken if success == expected else skipped).append(branch)
    return taken, skipped


def _is_test(node: CommandNode) -> bool:
    """Whether a command asks a question, so that its failure is no error."""
    if isinstance(node, syntax.Pipeline):
        return node.negated or _is_test(node.stages[-1])
    if isinstance(node, syntax.SimpleCommand):
        return any(word.raw in ("[", "test", "grep") for word in node.words[:1])
    return isinstance(node, syntax.Conditional | syntax.Calculation)


def _succeed(states: States) -> States:
    return [state if state.flow else evolve(state, status=0, aborted=False) for state in states]


def _next_iteration(states: States, ends: States) -> States:
    """Return the states that stay in a loop, and add the others to `ends`."""
    heads: States = []
    for state in states:
        stays = not state.flow or (state.flow == "continue" and state.levels <= 1)
        if state.flow in ("break", "continue"):
            state.levels = max(state.levels - 1, 0)
            state.flow = state.flow if state.levels else ""
        (heads if stays else ends).append(state)
    return heads


def _does_nothing(end: State, start: State) -> bool:
    """Whether a path of a script in the tree changes nothing, as on a host that is set up."""
    idle = (end.files, end.launches, end.unknown) == (start.files, start.launches, start.unknown)
    provided = start.files.provided
    return idle and provided.host and bool(provided.local(provided.home))
