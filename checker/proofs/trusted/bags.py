"""Operations on collections whose elements are described by formulas."""

from collections.abc import Callable, Iterable
from functools import partial

import attrs

from splitbrain.proofs.trusted import logic
from splitbrain.proofs.trusted.logic import FALSE, NODE, TRUE, Expr
from splitbrain.proofs.trusted.paths import Context, DeadEndError, ImpossibleError
from splitbrain.proofs.trusted.values import (
    Arithmetic,
    Bag,
    Item,
    Iterator,
    MemberSet,
    PlainChoice,
    RecordValue,
    Replies,
    Term,
    Unknown,
    Value,
    is_plain,
    is_set,
    parts_of,
    rename,
)
from splitbrain.spec.values import Id

#: The elements of an iterable: in order if their number is known, and otherwise as a bag.
Elements = tuple[Value, ...] | Bag
#: A longer range is not unrolled.
_MAX_RANGE = 100


def processes_where(cx: Context, condition: Callable[[Expr], Expr], cls: type = tuple) -> Bag:
    """Return the processes that satisfy a condition, each once."""
    process = cx.variable(NODE)
    return Bag(cls, (Item((process,), condition(process), Term(process, Id)),), keyed=True)


def elements_of(cx: Context, value: Value) -> Elements:
    """Return the elements of an iterable value."""
    if isinstance(value, Iterator):
        return value.contents
    if isinstance(value, Bag):
        members = members_of(cx, value) if is_set(value) else None
        return value if members is None else processes_where(cx, members.contains)
    if isinstance(value, Replies):
        return transform(cx, value.pairs, lambda pair: pair[:1])
    if type(value) in (tuple, list, dict, str, Id) or (
        type(value) is range and not value[_MAX_RANGE:]
    ):
        return tuple(value)
    return Bag(object, (Item((), TRUE, cx.unknown(value, raises="by type")),), exact=False)


def as_bag(elements: Elements) -> Bag:
    """Forget the order of elements."""
    if isinstance(elements, Bag):
        return elements
    return Bag(object, tuple(Item((), TRUE, value) for value in elements))


def collect(cls: type, elements: Elements) -> Value:
    """Build a tuple, list, set or frozenset."""
    if cls in (tuple, list):
        return attrs.evolve(elements, cls=cls) if isinstance(elements, Bag) else cls(elements)
    bag = as_bag(elements)
    # A set keeps only one of two equal values that are distinguishable, such as 1 and True.
    return Bag(cls, bag.items, bag.exact and all(map(_equals_only_itself, parts_of(bag))))


def build(cx: Context, cls: type, elements: Elements) -> Value:
    """Like `collect`, for elements that may be unhashable."""
    if cls in (set, frozenset):
        check_hashable(cx, *parts_of(elements))
    return collect(cls, elements)


def check_hashable(cx: Context, *values: Value) -> None:
    """In a goal, account for the exception that hashing these values may raise."""
    if not cx.in_goal:
        return
    for value in values:
        cls = value.cls if isinstance(value, Bag) else type(value)
        if isinstance(value, Unknown):
            cx.unknown(value, raises="by type")
        elif cls in (list, set, dict, Replies, object) or (
            isinstance(value, RecordValue) and not value.comparable
        ):
            cx.may_raise()
        check_hashable(cx, *parts_of(value))


def _equals_only_itself(value: Value) -> bool:
    match value:
        case Term(_, cls):
            return cls is not bool
        case Arithmetic(expr):
            return bool(expr.is_int())
        case PlainChoice(_, values):
            return all(map(_equals_only_itself, values))
        case bool() | range() | RecordValue(comparable=False):
            return False
        case tuple() | RecordValue():
            return all(map(_equals_only_itself, parts_of(value)))
    return is_plain(value)


def concatenate(parts: Iterable[Elements]) -> Elements:
    """Join sequences of elements."""
    parts = [part for part in parts if isinstance(part, Bag) or part]
    if len(parts) == 1:
        return parts[0]
    if not any(isinstance(part, Bag) for part in parts):
        return tuple(value for part in parts if isinstance(part, tuple) for value in part)
    bags = [as_bag(part) for part in parts]
    items = tuple(item for bag in bags for item in bag.items)
    return Bag(object, items, all(bag.exact for bag in bags))


def transform(cx: Context, elements: Elements, function: Callable[[Value], Elements]) -> Bag:
    """Replace each element by the elements that a function returns for it.

    An element on which the function raises is left out. Python either raises too, or stops reading
    before that element, as `any` does. In a goal, the exploration records a violation.
    """
    bag = as_bag(elements)
    items = []
    exact = bag.exact
    keyed = bag.keyed
    for item in bag.items:
        variables = tuple(cx.variable(each.sort()) for each in item.variables)
        for path, result in cx.explore(partial(_apply, cx, function, item, variables)):
            inner = as_bag(result)
            exact = exact and path.exact and inner.exact
            keyed = keyed and isinstance(result, tuple) and len(result) <= 1
            for each in inner.items:
                each = _with_variables(each, [cx.variable(v.sort()) for v in each.variables])
                condition = logic.conjunction([*path.conditions, each.condition])
                items.append(
                    Item((*variables, *path.variables, *each.variables), condition, each.value)
                )
    return Bag(object, tuple(items), exact, keyed and exact)


def _apply(
    cx: Context, function: Callable[[Value], Elements], item: Item, variables: tuple[Expr, ...]
) -> Elements:
    item = _with_variables(item, variables)
    cx.require(item.condition)
    return function(item.value)


def _with_variables(item: Item, variables: Iterable[Expr]) -> Item:
    """Return the same item with other constants for its variables."""
    pairs = list(zip(item.variables, variables, strict=True))
    condition = logic.substitute(item.condition, pairs)
    return Item(tuple(new for _, new in pairs), condition, rename(item.value, pairs))


def any_item(bag: Bag, test: Callable[[Value], Expr]) -> Expr:
    """Return the formula that some item passes a test. The test must not fork."""
    return logic.disjunction(
        logic.exists(item.variables, logic.conjunction([item.condition, test(item.value)]))
        for item in bag.items
    )


def any_element(cx: Context, elements: Elements, test: Callable[[Value], Expr]) -> Expr:
    """Return the formula that some element passes a test."""
    results = transform(cx, elements, lambda value: (Term(test(value), bool),))
    found = any_item(results, lambda result: result.expr)
    return found if results.exact or found.eq(FALSE) or cx.unknown_truth().eq(TRUE) else FALSE


def assume_empty(cx: Context, bag: Bag) -> None:
    """Add that fact to the path, unless the items may include more than the elements."""
    if bag.exact:
        cx.assume(logic.negation(any_item(bag, lambda _: TRUE)))


def pick(cx: Context, elements: Elements) -> Value:
    """Like `some_element`, for an operation that raises if there is no element."""
    if cx.in_goal and not cx.branch(any_element(cx, elements, lambda _: TRUE)):
        cx.may_raise()
    return some_element(cx, elements)


def some_element(cx: Context, elements: Elements) -> Value:
    """Return an arbitrary element. The path ends if there is none."""
    bag = as_bag(elements)
    if not bag.exact:
        cx.path.exact = False
    for at, item in enumerate(bag.items, 1):
        if at == len(bag.items) or cx.choose():
            item = _with_variables(item, [cx.arbitrary(each.sort()) for each in item.variables])
            cx.require(item.condition)
            return item.value
    raise ImpossibleError


def element_for(cx: Context, keyed: Bag, process: Expr) -> Value:
    """Return the element of a keyed bag for a process. The path ends if there is none."""
    for item in keyed.items:
        item = _with_variables(item, [process])
        if cx.branch(item.condition):
            return item.value
    raise DeadEndError


def process_term(cx: Context, value: Value) -> Expr | None:
    """Return the term for a value if it is certainly a process."""
    if isinstance(value, Term) and value.cls is Id and not value.optional:
        return value.expr
    if type(value) is Id and cx.processes.always_exists(value):
        return cx.processes.term(value)
    return None


def members_of(cx: Context, bag: Bag) -> MemberSet | None:
    """Return a set of processes that has the size of a collection, if there is one.

    For a set, these are its elements.
    """
    process = cx.variable(NODE)
    if not bag.exact:
        return None
    if is_set(bag):
        if any(process_term(cx, value) is None for value in parts_of(bag)):
            return None
        return MemberSet(process, any_item(bag, lambda value: process_term(cx, value) == process))
    if not bag.keyed:
        return None
    conditions = [_with_variables(item, [process]).condition for item in bag.items]
    return MemberSet(process, logic.disjunction(conditions))
