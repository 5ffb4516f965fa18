"""Branches and loops of a kernel, as LLVM's blocks."""

from collections.abc import Callable
from typing import Any

from llvmlite import ir

from splitbrain.table.native.arithmetic import WORD


class ControlFlow:
    """Emits the branches and loops of one function. Callbacks emit their bodies."""

    def __init__(self, builder: ir.IRBuilder) -> None:
        self._builder = builder
        #: The targets of `continue` and `break` for each enclosing loop.
        self._loops: list[tuple[ir.Block, ir.Block]] = []

    def new_place(self) -> Any:
        """Allocate a variable in the entry block, where LLVM can promote it to a register."""
        with self._builder.goto_entry_block():
            return self._builder.alloca(WORD)

    def new_blocks(self, count: int) -> list[ir.Block]:
        return [self._builder.function.append_basic_block() for _ in range(count)]

    def branch(
        self,
        test: Any,
        then: Callable[[], None],
        orelse: Callable[[], None],
        rarely: bool = False,
    ) -> None:
        """Emit `if`.

        Args:
            rarely: Mark the true branch as unlikely.
        """
        true, false, behind = self.new_blocks(3)
        branch = self._builder.cbranch(test, true, false)
        if rarely:
            branch.set_weights([1, 99])
        for block, translate in ((true, then), (false, orelse)):
            self._builder.position_at_end(block)
            translate()
            self._go_to(behind)
        self._builder.position_at_end(behind)

    def repeat(self, test: Callable[[], Any], body: Callable[[], None]) -> None:
        """Emit `while`."""
        again, inside, behind = self.new_blocks(3)
        self._builder.branch(again)
        self._builder.position_at_end(again)
        self._builder.cbranch(test(), inside, behind)
        self._loop(inside, body, again, behind)
        self._builder.position_at_end(behind)

    def count(self, first: Any, last: Any, step: int, body: Callable[[Any], None]) -> None:
        """Emit `for` over range(first, last, step)."""
        counter = self.new_place()
        self._builder.store(first, counter)
        test, inside, again, behind = self.new_blocks(4)
        self._builder.branch(test)
        self._builder.position_at_end(test)
        reached = self._builder.load(counter)
        goes_on = self._builder.icmp_signed("<" if step > 0 else ">", reached, last)
        self._builder.cbranch(goes_on, inside, behind)
        self._loop(inside, lambda: body(reached), again, behind)
        self._builder.position_at_end(again)
        following = self._builder.add(self._builder.load(counter), WORD(step), flags=["nsw"])
        self._builder.store(following, counter)
        self._builder.branch(test)
        self._builder.position_at_end(behind)

    def go_on(self) -> None:
        """Emit `continue`."""
        self._builder.branch(self._loops[-1][0])

    def leave(self) -> None:
        """Emit `break`."""
        self._builder.branch(self._loops[-1][1])

    def _loop(
        self, inside: ir.Block, body: Callable[[], None], again: ir.Block, behind: ir.Block
    ) -> None:
        self._builder.position_at_end(inside)
        self._loops.append((again, behind))
        body()
        self._loops.pop()
        self._go_to(again)

    def _go_to(self, block: ir.Block) -> None:
        if not self._builder.block.is_terminated:
            self._builder.branch(block)
