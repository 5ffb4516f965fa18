"""A recursive-descent parser for POSIX shell and the common extensions of Bash.

tree-sitter-bash is not used because it misparses ordinary scripts without reporting an error: it
splits the word `/a/$b/c$d.e`, and joins `a | b | c` with a following line that has a redirection.
"""

import re
from collections.abc import Sequence
from functools import lru_cache

from splitbrain.configuration.diagnostics import Place
from splitbrain.configuration.shell import syntax
from splitbrain.configuration.shell.scanner import Scanner
from splitbrain.configuration.shell.syntax import (
    Assignment,
    Block,
    CommandNode,
    Literal,
    Redirect,
    Word,
)
from splitbrain.configuration.shell.text import Text, flatten

#: Two subshells, as in `((a && b) &)`. Arithmetic closes both parentheses at once.
_NESTED = r"\(\((?:[^()]|\([^()]*\))*\)(?!\))"
_END = r"(?=[\s;&|()<>]|\Z)"
_CLOSING = rf"\Z|\)|;;|(?:then|elif|else|fi|do|done|esac|\}}){_END}"


@lru_cache(maxsize=64)
def parse(lines: Text) -> Block:
    """Parse a script. Raises UnknownValueError."""
    return Parser(flatten(lines), [line.place for line in lines]).script() if lines else ()


class Parser(Scanner):
    """The grammar of commands."""

    def __init__(self, text: str, places: Sequence[Place]) -> None:
        super().__init__(text, places)
        self._pending: list[Redirect] = []

    def block(self, top: bool = False) -> Block:
        """Parse commands up to a closing token. At the `top`, a shell reads nothing after `exec`."""
        nodes = []
        self._lines()
        while not self.peek(_CLOSING):
            node = self._chain()
            if self.take("&"):
                node = syntax.CommandGroup(node.place, [node], subshell=True, background=True)
            nodes.append(node)
            self.take(";(?!;)")
            self._lines()
            match node:
                case syntax.SimpleCommand(words=[first, program, *_]) if (
                    top and first.raw == "exec"
                ):
                    self.take(".*" if re.match(r"[\w./]", program.raw) else "")
        return nodes

    def document(self) -> list[Word]:
        """Parse the text as the body of a here-document with expansions."""
        lines = []
        while not self.peek(r"\Z"):
            start = self.position
            lines.append(Word(self.parts("\n", "$`\\"), "", self.span(start)))
            self.take("\n")
        return lines

    def _token(self, pattern: str = "") -> re.Match[str] | None:
        self.take(r"(?:[ \t]|\\\n)*(?:#[^\n]*)?")
        return self.take(pattern)

    def _lines(self) -> None:
        while self._token("\n"):
            while self._pending:
                self._here_document(self._pending.pop(0))

    def _here_document(self, redirect: Redirect) -> None:
        delimiter = re.sub(r"['\"\\]", "", redirect.target.raw)
        start = self.position
        body = ""
        while match := self.take(r"[^\n]*\n|[^\n]+"):
            line = match[0].lstrip("\t" if redirect.operator == "<<-" else "").removesuffix("\n")
            if line == delimiter:
                break
            body += line + "\n"
        if delimiter != redirect.target.raw:
            body = re.sub(r"[$`\\]", r"\\\g<0>", body)
        redirect.lines = Parser(body, self.span(start)).document()

    def _until(self, closing: str) -> Block:
        body = self.block()
        self.expect(closing)
        return body

    def _chain(self) -> CommandNode:
        first = self._pipeline()
        rest = []
        while operator := self._token(r"&&|\|\|"):
            self._lines()
            rest.append((operator[0] == "&&", self._pipeline()))
        return syntax.AndOrList(first.place, first, rest) if rest else first

    def _pipeline(self) -> CommandNode:
        negated = bool(self._token("!" + _END))
        stages = [self._command()]
        while self._token(r"\|(?!\|)&?"):
            self._lines()
            stages.append(self._command())
        plain = len(stages) == 1 and not negated
        return stages[0] if plain else syntax.Pipeline(stages[0].place, stages, negated)

    def _command(self) -> CommandNode:
        name = self._token(r"function[ \t]+([\w:.-]+)(?:[ \t]*\( *\))?|([\w:.-]+)[ \t]*\( *\)")
        place = self.place
        if name:
            self._lines()
            return syntax.FunctionDefinition(place, name[1] or name[2], self._command())
        keyword = self.take(rf"(?!{_NESTED})\(\(|\(|(?:if|while|until|for|case|\{{|\[\[){_END}")
        if not keyword:
            return self._simple(place)
        node = self._compound(keyword[0], place)
        redirects = list(iter(self._redirect, None))
        return syntax.CommandGroup(place, [node], redirects=redirects) if redirects else node

    def _compound(self, keyword: str, place: Place) -> CommandNode:
        match keyword:
            case "((":
                return syntax.Calculation(place, self.expression("))"))
            case "(":
                return syntax.CommandGroup(place, self._until(r"\)"), subshell=True)
            case "{":
                return syntax.CommandGroup(place, self._until(r"\}"))
            case "while" | "until":
                return syntax.While(
                    place, self._until("do"), self._until("done"), keyword == "while"
                )
        parsers = {"if": self._if, "for": self._for, "case": self._case, "[[": self._conditional}
        return parsers[keyword](place)

    def _if(self, place: Place) -> CommandNode:
        condition = self._until("then")
        then = self.block()
        if self.take("elif"):
            return syntax.If(place, condition, then, [self._if(self.place)])
        self.take("else")
        return syntax.If(place, condition, then, self._until("fi"))

    def _for(self, place: Place) -> CommandNode:
        if self._token(r"\(\("):
            start, test, step = (
                syntax.Calculation(place, self.expression(end) or (Literal("1", False),))
                for end in (";", ";", "))")
            )
            return syntax.CommandGroup(
                place, [start, syntax.While(place, [test], self._do(), step=[step])]
            )
        name = self.expect(r"\w+")[0]
        self._lines()
        if not self.take("in" + _END):
            return syntax.For(place, name, None, self._do())
        words = []
        while not self._token(r"(?=[;\n])"):
            words.append(self.word())
        return syntax.For(place, name, words, self._do())

    def _do(self) -> Block:
        self._token(";")
        self._lines()
        self.expect("do")
        return self._until("done")

    def _closes(self, closing: str) -> bool:
        self._lines()
        return bool(self.take(closing))

    def _case(self, place: Place) -> CommandNode:
        self._token()
        subject = self.word()
        branches = []
        if not self._closes("in"):
            self.fail()
        while not self._closes("esac" + _END):
            patterns = []
            while not self._token(r"\)"):
                self.take(r"[(|]")
                self._token()
                patterns.append(self.word())
            branches.append((patterns, self._until(";;|(?=esac)")))
        return syntax.CaseCommand(place, subject, branches)

    def _conditional(self, place: Place) -> CommandNode:
        words: list[Word] = []
        while not self._closes(r"\]\]" + _END):
            if words and words[-1].raw in ("=~", "=", "==", "!="):
                words.append(self.word(" \t\n)&"))
            elif operator := self.take(r"&&|\|\||[()<>]"):
                words.append(Word((Literal(operator[0], False),), operator[0], (place,)))
            else:
                words.append(self.word())
        return syntax.Conditional(place, words)

    def _redirect(self) -> Redirect | None:
        match = self._token(r"(\d*|&(?=>))(<<<|<<-?|>>|[<>]&|>\||<>|[<>](?!\())")
        if not match:
            return None
        self._token()
        redirect = Redirect(match[1], match[2], self.word())
        if redirect.operator in ("<<", "<<-"):
            self._pending.append(redirect)
        return redirect

    def _simple(self, place: Place) -> CommandNode:
        assignments = []
        redirects = []
        words: list[Word] = []
        while not self._token(r"(?=[\n;|)]|&(?!>)|\Z)"):
            assigns = not words or words[0].raw in syntax.DECLARATIONS
            if redirect := self._redirect():
                redirects.append(redirect)
            elif assigns and self.peek(r"[A-Za-z_]\w*(?:\[[^=\n]*\])?\+?="):
                assignments.append(self._assignment())
            else:
                words.append(self.word())
        if not (assignments or words or redirects):
            self.fail()
        return syntax.SimpleCommand(place, assignments, words, redirects)

    def _assignment(self) -> Assignment:
        name = self.expect(r"\w+")[0]
        index = self.expression("]") if self.take(r"\[") else None
        append = self.expect(r"\+?=")[0] == "+="
        if not self.take(r"\("):
            return Assignment(name, index, append, self.word(optional=True))
        words = []
        while not self._closes(r"\)"):
            words.append(self.word())
        return Assignment(name, index, append, words)
