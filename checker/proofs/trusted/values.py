"""The values of the interpreter.

None, booleans, integers, strings, ranges, enum members and ids represent themselves. So do tuples,
lists and dicts of known length, whose items can be symbolic. Everything else has a class here.
"""

from collections.abc import Sequence
from enum import Enum
from types import FunctionType
from typing import Any

import attrs

from splitbrain.proofs.trusted.logic import BOOL, NODE, NUMBER, Expr, Sort, substitute
from splitbrain.spec.epochs import Epoch
from splitbrain.spec.values import Id

type Value = Any
SORTS: dict[type, Sort] = {bool: BOOL, int: NUMBER, Epoch: NUMBER, Id: NODE}


@attrs.frozen(eq=False)
class Unknown:
    """An arbitrary value. No two uses of it are related. `origin` is the location that made it."""

    origin: str


@attrs.frozen(eq=False)
class Term:
    """A bool, int, Epoch or Id. If it is optional, it can also be None."""

    expr: Expr
    cls: type
    optional: bool = False


@attrs.frozen(eq=False)
class PlainChoice:
    """One of a few plain values, no two of which are equal. `expr` is of a finite sort."""

    expr: Expr
    values: tuple[Any, ...]


@attrs.frozen(eq=False)
class MemberSet:
    """The set of the processes `variable` that satisfy `formula`."""

    variable: Expr
    formula: Expr

    def contains(self, process: Expr) -> Expr:
        """Return the formula that a process is in the set."""
        return substitute(self.formula, [(self.variable, process)])


@attrs.frozen(eq=False)
class Arithmetic:
    """A computed number. With `counted`, the constant `sizes.SIZE` in it is the size of that set."""

    expr: Expr
    counted: MemberSet | None = None


@attrs.frozen(eq=False)
class RecordValue:
    """An instance of a frozen attrs class."""

    cls: type
    fields: dict[str, Value]
    #: `==` compares exactly its fields.
    comparable: bool = True


@attrs.frozen(eq=False)
class OptionalField:
    """A field of a record that is `value` or None. The path forks only when the field is read."""

    is_present: Expr
    value: Value


@attrs.frozen(eq=False)
class Item:
    """The elements `value`, one for each assignment to `variables` that satisfies `condition`."""

    variables: tuple[Expr, ...]
    condition: Expr
    value: Value


@attrs.frozen(eq=False)
class Bag:
    """A collection whose order and multiplicities are unknown."""

    #: One of tuple, list, set or frozenset, or `object` for another type.
    cls: type
    items: tuple[Item, ...]
    #: The items are its elements. Otherwise they include its elements.
    exact: bool = True
    #: Each item has one variable, a process, and the collection has exactly one element for each
    #: process that satisfies the condition of some item.
    keyed: bool = False


@attrs.frozen(eq=False)
class Replies:
    """A dict whose keys are processes, such as the replies to a poll, as its pairs.

    If the bag is keyed, the variable of each item is the process of its pair.
    """

    pairs: Bag


@attrs.frozen(eq=False)
class Iterator:
    """An iterator that has not been read."""

    contents: tuple[Value, ...] | Bag
    #: It evaluates a generator expression.
    lazy: bool


@attrs.frozen(eq=False)
class ModelValue:
    """The model, which is `self` in its methods."""

    instance: Any


@attrs.frozen(eq=False)
class Method:
    """A bound method: a function of the model, or the name of a method of a built-in type."""

    function: FunctionType | str
    receiver: Value


def is_plain(value: Value) -> bool:
    """Whether a value is fully known, and Python's operators on it run no code of the model."""
    if type(value) in (tuple, list):
        return all(map(is_plain, value))
    if type(value) is dict:
        return all(map(is_plain, value.values()))
    return value is None or type(value) in (bool, int, str, range, Id) or isinstance(value, Enum)


def is_set(value: Value) -> bool:
    """Whether a value is known to be a set or frozenset."""
    return isinstance(value, Bag) and value.cls in (set, frozenset)


def parts_of(value: Value) -> list[Value]:
    """Return the values that a container holds."""
    match value:
        case Id():
            return []
        case tuple() | list():
            return list(value)
        case dict():
            return list(value.values())
        case RecordValue(fields=fields):
            return list(fields.values())
        case Bag(items=items):
            return [item.value for item in items]
        case Replies(pairs=pairs):
            return [pairs]
        case OptionalField(value=present):
            return [present]
    return []


def is_data(value: Value) -> bool:
    """Whether a value holds no function, class, iterator or model."""
    if is_plain(value) or isinstance(value, Unknown | Term | PlainChoice | Arithmetic):
        return True
    is_container = isinstance(value, tuple | list | dict | RecordValue | Bag | Replies)
    is_container = is_container or isinstance(value, OptionalField)
    return is_container and all(map(is_data, parts_of(value)))


def is_printable(value: Value) -> bool:
    """Whether `str` and `repr` of a value certainly run no code of the model."""
    if isinstance(value, Enum):
        return not vars(type(value)).keys() & {"__str__", "__repr__"}
    parts = value.values if isinstance(value, PlainChoice) else parts_of(value)
    return not isinstance(value, Unknown | RecordValue | dict) and all(map(is_printable, parts))


def rename(value: Value, pairs: Sequence[tuple[Expr, Expr]]) -> Value:
    """Replace constants of the solver throughout a value."""
    if not pairs or is_plain(value):
        return value
    match value:
        case Term() | PlainChoice():
            return attrs.evolve(value, expr=substitute(value.expr, pairs))
        case Arithmetic(expr, counted):
            return Arithmetic(substitute(expr, pairs), rename(counted, pairs))
        case MemberSet(variable, formula):
            return MemberSet(variable, substitute(formula, pairs))
        case tuple() | list():
            return type(value)(rename(each, pairs) for each in value)
        case dict():
            return {key: rename(each, pairs) for key, each in value.items()}
        case RecordValue():
            return attrs.evolve(value, fields=rename(value.fields, pairs))
        case Bag():
            return attrs.evolve(value, items=rename(value.items, pairs))
        case Item(variables, condition, element):
            return Item(variables, substitute(condition, pairs), rename(element, pairs))
        case Replies(bag):
            return Replies(rename(bag, pairs))
        case OptionalField(is_present, present):
            return OptionalField(substitute(is_present, pairs), rename(present, pairs))
        case Method():
            return attrs.evolve(value, receiver=rename(value.receiver, pairs))
    if isinstance(value, Unknown | ModelValue) or callable(value):
        return value
    raise TypeError(f"cannot rename {value!r}")
