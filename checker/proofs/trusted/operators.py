"""Python's operators on symbolic values.

Each function handles the combinations of types that it lists. Any other combination gives an
arbitrary result.
"""

import operator
from collections.abc import Callable
from enum import Enum
from typing import Any

import z3

from splitbrain.proofs.trusted import bags, logic, sizes
from splitbrain.proofs.trusted.logic import FALSE, TRUE, Expr, boolean
from splitbrain.proofs.trusted.paths import Context, DeadEndError, Raises
from splitbrain.proofs.trusted.values import (
    Arithmetic,
    Bag,
    OptionalField,
    PlainChoice,
    RecordValue,
    Replies,
    Term,
    Unknown,
    Value,
    is_plain,
    is_printable,
    is_set,
)
from splitbrain.spec.epochs import Epoch
from splitbrain.spec.values import Id, same

Operator = Callable[[Any, Any], Any]
#: Classes whose instances can equal those of another class.
_EQUAL_CLASSES: dict[type, type] = {bool: int, float: int, Id: tuple, set: frozenset}
#: The operators that have a result for all numbers.
_TOTAL = (operator.add, operator.sub, operator.mul)


def evaluate_plain(cx: Context, function: Callable[..., Any], *arguments: Value) -> Value:
    """Let Python apply a pure built-in function to plain values."""
    try:
        result = function(*arguments)
    except (ArithmeticError, LookupError, TypeError, ValueError) as error:
        raise DeadEndError from error
    return result if is_plain(result) else cx.unknown(raises="never")


def narrow(cx: Context, value: Value) -> Value:
    """Fork until the class of a value is known. Booleans and choices become plain."""
    if isinstance(value, PlainChoice):
        _, elements = logic.finite_sort(len(value.values))
        for element, option in zip(elements[:-1], value.values, strict=False):
            if cx.branch(value.expr == element):
                return option
        return value.values[-1]
    if isinstance(value, Term) and value.cls is bool:
        return cx.branch(value.expr)
    if isinstance(value, Term) and value.optional:
        return None if cx.branch(_is_none(value)) else Term(value.expr, value.cls)
    if isinstance(value, OptionalField):
        return value.value if cx.branch(value.is_present) else None
    return value


def class_of(value: Value) -> type | None:
    """Return the class of a narrowed value, or None if it is unknown."""
    if isinstance(value, Term | RecordValue | Bag):
        return None if value.cls is object else value.cls
    if isinstance(value, Arithmetic):
        return int if value.expr.is_int() else float
    if isinstance(value, Replies):
        return dict
    return type(value) if is_plain(value) or type(value) in (tuple, list, dict) else None


def as_value(formula: Expr) -> Value:
    """Return the Python bool for a formula."""
    return bool(formula.eq(TRUE)) if formula.eq(TRUE) or formula.eq(FALSE) else Term(formula, bool)


def truth(cx: Context, value: Value) -> Expr:
    """Return the formula for `bool(value)`."""
    match value:
        case Term(expr, cls):
            if cls is bool:
                return expr
            is_nonzero = logic.rank(expr) != 0 if cls is int else TRUE
            return logic.conjunction([logic.negation(_is_none(value)), is_nonzero])
        case PlainChoice():
            return _choice_where(value, bool)
        case Arithmetic():
            return _compare_numbers(cx, operator.ne, value, Arithmetic(z3.IntVal(0)))
        case Bag() | Replies():
            return bags.any_element(cx, bags.elements_of(cx, value), lambda _: TRUE)
        case RecordValue():
            return TRUE
        case tuple() | list() | dict():
            return boolean(bool(value))
    return boolean(bool(value)) if is_plain(value) else _unknown_truth(cx, value, raises="never")


def is_true(cx: Context, value: Value) -> bool:
    """Fork on the truth of a value."""
    return cx.branch(truth(cx, value))


def identical(cx: Context, left: Value, right: Value) -> Expr:
    """Return the formula for `left is right`. Only None, booleans and enum members have identity."""
    if _is_singleton(left):
        left, right = right, left
    if isinstance(left, PlainChoice) and _is_singleton(right):
        return _choice_where(left, lambda option: option is right)
    if isinstance(left, Term) and right is None:
        return _is_none(left)
    left = narrow(cx, left)
    right = narrow(cx, right)
    if (_is_singleton(left) or _is_singleton(right)) and class_of(left) and class_of(right):
        return boolean(left is right)
    return _unknown_truth(cx, left, right, raises="never")


def equal(cx: Context, left: Value, right: Value) -> Expr:
    """Return the formula for `left == right`."""
    if is_plain(left):
        left, right = right, left
    if is_plain(left):
        return boolean(left == right)
    if isinstance(left, Unknown) or isinstance(right, Unknown):
        return _unknown_truth(cx, left, right)
    if isinstance(left, PlainChoice) and is_plain(right):
        return _choice_where(left, lambda option: bool(option == right))
    are_choices = isinstance(left, PlainChoice) and isinstance(right, PlainChoice)
    if cx.is_extended and are_choices and same(left.values, right.values):
        return logic.equality(left.expr, right.expr)
    if isinstance(left, Term):
        if right is None:
            return _is_none(left)
        if isinstance(right, Term) and left.cls is right.cls:
            return logic.equality(left.expr, right.expr)
        if left.cls is Id and (process := bags.process_term(cx, right)) is not None:
            return logic.equality(left.expr, process)
    narrowed = narrow(cx, left), narrow(cx, right)
    if narrowed[0] is not left or narrowed[1] is not right:
        return equal(cx, *narrowed)
    return _equal_narrowed(cx, left, right)


def _equal_narrowed(cx: Context, left: Value, right: Value) -> Expr:
    first = class_of(left)
    second = class_of(right)
    if first is None or second is None:
        return _unknown_truth(cx, left, right)
    if _EQUAL_CLASSES.get(first, first) is not _EQUAL_CLASSES.get(second, second):
        return FALSE
    if (a := _as_number(left)) and (b := _as_number(right)):
        return _compare_numbers(cx, operator.eq, a, b)
    if is_set(left) and is_set(right):
        return logic.conjunction([_is_subset(cx, left, right), _is_subset(cx, right, left)])
    if isinstance(left, RecordValue) and left.comparable and right.comparable:
        return logic.conjunction(
            equal(cx, v, right.fields[name]) for name, v in left.fields.items()
        )
    if type(left) in (tuple, list) and type(left) is type(right):
        if len(left) != len(right):
            return FALSE
        return logic.conjunction(equal(cx, *pair) for pair in zip(left, right, strict=True))
    is_safe = is_printable((left, right))
    return _unknown_truth(cx, left, right, raises="never" if is_safe else "maybe")


def order(cx: Context, op: Operator, left: Value, right: Value) -> Expr:
    """Return the formula for `<`, `<=`, `>` or `>=`."""
    left = narrow(cx, left)
    right = narrow(cx, right)
    if is_plain(left) and is_plain(right):
        return boolean(evaluate_plain(cx, op, left, right))
    if (left is None and class_of(right)) or (right is None and class_of(left)):
        raise DeadEndError
    if (a := _as_number(left)) and (b := _as_number(right)):
        return _compare_numbers(cx, op, a, b)
    if class_of(left) is Epoch and class_of(right) is Epoch:
        return op(logic.rank(left.expr), logic.rank(right.expr))
    first = bags.process_term(cx, left)
    second = bags.process_term(cx, right)
    if first is not None and second is not None:
        return op(logic.place(first), logic.place(second))
    if is_set(left) and is_set(right):
        small, large = (left, right) if op in (operator.lt, operator.le) else (right, left)
        is_strict = op in (operator.lt, operator.gt)
        differs = logic.negation(_is_subset(cx, large, small)) if is_strict else TRUE
        return logic.conjunction([_is_subset(cx, small, large), differs])
    if type(left) is tuple and type(right) is tuple:
        for pair in zip(left, right, strict=False):
            if any(isinstance(each, Unknown) for each in pair):
                return _unknown_truth(cx, left, right)
            if not cx.branch(equal(cx, *pair)):
                return order(cx, op, *pair)
        return boolean(op(len(left), len(right)))
    return _unknown_truth(cx, left, right)


def contains(cx: Context, container: Value, value: Value) -> Expr:
    """Return the formula for `value in container`."""
    container = narrow(cx, container)
    if class_of(container) not in (tuple, list):
        bags.check_hashable(cx, value)
    if type(container) in (tuple, list, dict):
        return logic.disjunction(equal(cx, value, each) for each in container)
    if isinstance(container, Bag | Replies):
        elements = container if isinstance(container, Bag) else bags.elements_of(cx, container)
        return bags.any_element(cx, elements, lambda each: equal(cx, value, each))
    if is_plain(container) and is_plain(value):
        return boolean(evaluate_plain(cx, operator.contains, container, value))
    return _unknown_truth(cx, container, value)


def binary(cx: Context, op: Operator | None, left: Value, right: Value) -> Value:
    """Apply an arithmetic or set operator. `op` is None for one without a translation."""
    left = narrow(cx, left)
    right = narrow(cx, right)
    if op is None:
        return cx.unknown(left, right)
    # The operator % on a string calls `__str__`, which an enum can define.
    if is_plain(left) and is_plain(right) and not (op is operator.mod and type(left) is str):
        return evaluate_plain(cx, op, left, right)
    if (a := _as_number(left)) and (b := _as_number(right)):
        return _calculate(op, a, b) or cx.unknown(raises="never" if op in _TOTAL else "maybe")
    if is_set(left) and is_set(right):
        if op is operator.or_:
            return bags.collect(left.cls, bags.concatenate([left, right]))
        # An intersection can take its elements from either set.
        if op is operator.sub or (op is operator.and_ and left.exact and right.exact):

            def select(value: Value) -> tuple[Value, ...]:
                is_kept = cx.branch(contains(cx, right, value)) == (op is operator.and_)
                return (value,) if is_kept else ()

            return bags.collect(left.cls, bags.transform(cx, left, select))
    are_replies = isinstance(left, Replies) and isinstance(right, Replies)
    if cx.is_extended and are_replies and op is operator.or_:
        return merged(cx, left, right)
    cls = class_of(left)
    if op is operator.add and cls in (tuple, list) and class_of(right) is cls:
        parts = [bags.elements_of(cx, left), bags.elements_of(cx, right)]
        return bags.collect(cls, bags.concatenate(parts))
    return cx.unknown(left, right, raises="by type" if op in _TOTAL else "maybe")


def subscript(cx: Context, container: Value, key: Value) -> Value:
    """Return `container[key]`, for a key that is not a slice."""
    container = narrow(cx, container)
    if isinstance(container, Replies):
        return _reply_from(cx, container, key)
    if type(container) is dict:
        bags.check_hashable(cx, key)
        for candidate, value in container.items():
            if cx.branch(equal(cx, key, candidate)):
                return value
        raise DeadEndError
    key = narrow(cx, key)
    if class_of(key) in (int, bool):
        if type(container) in (tuple, list, str, range, Id) and is_plain(key):
            if not -len(container) <= key < len(container):
                raise DeadEndError
            return container[key]
        if class_of(container) in (tuple, list):
            if key not in (0, -1):
                cx.unknown()
            return bags.pick(cx, bags.elements_of(cx, container))
    return cx.unknown(container, key)


def _reply_from(cx: Context, replies: Replies, key: Value) -> Value:
    """Return `replies[key]`."""
    if cx.is_extended and replies.pairs.keyed:
        key = narrow(cx, key)
        if (term := bags.process_term(cx, key)) is not None:
            return bags.element_for(cx, replies.pairs, term)[1]
    cx.may_raise()
    process, reply = bags.some_element(cx, replies.pairs)
    cx.require(equal(cx, process, key))
    return reply


def single_reply(cx: Context, process: Expr, reply: Value) -> Replies:
    """Return `{process: reply}`."""
    only = bags.processes_where(cx, lambda each: each == process)
    return Replies(bags.transform(cx, only, lambda each: ((each, reply),)))


def merged(cx: Context, left: Replies, right: Replies) -> Replies:
    """Return `left | right`."""

    def unless_replaced(pair: Value) -> tuple[Value, ...]:
        return () if cx.branch(contains(cx, right, pair[0])) else (pair,)

    kept = bags.transform(cx, left.pairs, unless_replaced)
    added = right.pairs
    items = (*kept.items, *added.items)
    return Replies(Bag(object, items, kept.exact and added.exact, kept.keyed and added.keyed))


def as_replies(pairs: bags.Elements) -> Replies | None:
    """Return the dict of some pairs, if each is for the process from which it was made."""
    if not (isinstance(pairs, Bag) and pairs.keyed):
        return None
    for item in pairs.items:
        key, _ = item.value
        if not (isinstance(key, Term) and key.expr.eq(item.variables[0])):
            return None
    return Replies(pairs)


def sliced(cx: Context, container: Value, bounds: list[Value]) -> Value:
    """Return `container[start:stop:step]`."""
    container = narrow(cx, container)
    if type(container) in (tuple, list, str) and all(b is None or type(b) is int for b in bounds):
        if bounds[2] == 0:
            raise DeadEndError
        return container[slice(*bounds)]
    if cx.in_goal:
        if bounds[2] is not None and not (type(bounds[2]) is int and bounds[2]):
            cx.may_raise()
        for bound in (narrow(cx, each) for each in bounds):
            if bound is not None and class_of(bound) is not int:
                cx.unknown(bound, raises="by type")
    cls = class_of(container)
    if cls in (tuple, list):
        return Bag(cls, bags.as_bag(bags.elements_of(cx, container)).items, exact=False)
    return cx.unknown(container, bounds, raises="by type")


def _unknown_truth(cx: Context, *operands: Value, raises: Raises = "by type") -> Expr:
    cx.unknown(*operands, raises=raises)
    return cx.unknown_truth()


def _is_singleton(value: Value) -> bool:
    return value is None or type(value) is bool or isinstance(value, Enum)


def _is_none(term: Term) -> Expr:
    return term.expr == logic.none_of(term.expr.sort()) if term.optional else FALSE


def _choice_where(choice: PlainChoice, test: Callable[[Any], bool]) -> Expr:
    _, elements = logic.finite_sort(len(choice.values))
    pairs = zip(elements, choice.values, strict=True)
    return logic.disjunction(choice.expr == element for element, option in pairs if test(option))


def _is_subset(cx: Context, small: Bag, large: Bag) -> Expr:
    return logic.negation(
        bags.any_element(cx, small, lambda value: logic.negation(contains(cx, large, value)))
    )


def _as_number(value: Value) -> Arithmetic | None:
    """Return a narrowed value as a number, if it is one."""
    if type(value) in (int, bool):
        return Arithmetic(z3.IntVal(int(value)))
    if isinstance(value, Term) and value.cls is int:
        return Arithmetic(logic.rank(value.expr))
    return value if isinstance(value, Arithmetic) else None


def _compare_numbers(cx: Context, op: Operator, left: Arithmetic, right: Arithmetic) -> Expr:
    if left.counted and right.counted:
        return cx.unknown_truth()
    counted = left.counted or right.counted
    formula = op(left.expr, right.expr)
    return sizes.decide(cx, formula, counted) if counted else formula


def _calculate(op: Operator, left: Arithmetic, right: Arithmetic) -> Arithmetic | None:
    """Return the result of linear integer arithmetic or of halving, and otherwise None."""
    a = left.expr
    b = right.expr
    if (left.counted and right.counted) or not (a.is_int() and b.is_int()):
        return None
    counted = left.counted or right.counted
    divisor = b.as_long() if z3.is_int_value(b) else 0
    has_factor = z3.is_int_value(a) or z3.is_int_value(b)
    if op in (operator.add, operator.sub) or (op is operator.mul and has_factor):
        return Arithmetic(op(a, b), counted)
    # For a positive divisor, the solver's division and remainder are Python's.
    if op in (operator.floordiv, operator.mod) and divisor > 0:
        return Arithmetic(a / b if op is operator.floordiv else a % b, counted)
    # Half of a size is exact in floating point. Stored integers can be too large for that.
    if op is operator.truediv and divisor == 2 and (a.eq(logic.NODES) or a.eq(sizes.SIZE)):
        return Arithmetic(z3.ToReal(a) / 2, counted)
    return None
