"""The built-in functions and methods of the subset, and the primitives of splitbrain."""

import operator
from collections.abc import Callable
from functools import partial, reduce
from typing import Any, cast

import attrs
import z3

from splitbrain.proofs.trusted import bags, logic, operators, sizes
from splitbrain.proofs.trusted.bags import Elements, elements_of
from splitbrain.proofs.trusted.operators import as_value, class_of, narrow, truth
from splitbrain.proofs.trusted.paths import Context, DeadEndError
from splitbrain.proofs.trusted.values import (
    Arithmetic,
    Bag,
    Iterator,
    RecordValue,
    Replies,
    Term,
    Unknown,
    Value,
    is_plain,
    is_printable,
    is_set,
)
from splitbrain.spec.added_fields import rebuilt
from splitbrain.spec.epochs import Epoch
from splitbrain.spec.protocol import Cluster, Envelope, Outcome, Send
from splitbrain.spec.values import Id, ids

_ABSENT: Any = object()
#: A translated `key=` argument.
Key = Callable[[Value], Value]
_SET_METHODS = {"union": operator.or_, "intersection": operator.and_, "difference": operator.sub}


def _collect(cls: type, cx: Context, values: Value = (), /) -> Value:
    return bags.build(cx, cls, elements_of(cx, values))


def _bool(cx: Context, value: Value = False, /) -> Value:
    return as_value(truth(cx, value))


def _len(cx: Context, value: Value, /) -> Value:
    if type(value) in (tuple, list, dict, str, range):
        return len(value)
    value = value.pairs if isinstance(value, Replies) else value
    if isinstance(value, Bag):
        return sizes.size_of(cx, value)
    return cx.unknown(value, raises="by type")


def _any(cx: Context, values: Value, /) -> Value:
    return as_value(bags.any_element(cx, elements_of(cx, values), partial(truth, cx)))


def _all(cx: Context, values: Value, /) -> Value:
    fails = bags.any_element(cx, elements_of(cx, values), lambda v: logic.negation(truth(cx, v)))
    return as_value(logic.negation(fails))


def _sum(cx: Context, values: Value, start: Value = 0, /) -> Value:
    elements = elements_of(cx, values)
    if class_of(start) not in (int, tuple, list):
        cx.may_raise()
    if isinstance(elements, tuple):
        return reduce(partial(operators.binary, cx, operator.add), elements, start)
    if all(_is_zero_or_one(item.value) for item in elements.items):
        ones = bags.transform(cx, elements, lambda v: (v,) if operators.is_true(cx, v) else ())
        return operators.binary(cx, operator.add, start, sizes.size_of(cx, ones))
    return cx.unknown(elements, start)


def _is_zero_or_one(value: Value) -> bool:
    if isinstance(value, Term):
        return value.cls is bool
    return type(value) in (bool, int) and value in (0, 1)


def _extreme(
    better: operators.Operator,
    cx: Context,
    *values: Value,
    key: Key | None = None,
    default: Value = _ABSENT,
) -> Value:
    """Implement `max` and `min`."""
    elements = elements_of(cx, values[0]) if len(values) == 1 else values
    if default is not _ABSENT and len(values) != 1:
        raise DeadEndError
    if default is not _ABSENT and not operators.is_true(cx, elements):
        return default
    _check_order(cx, elements, key)
    choose = bags.pick if default is _ABSENT else bags.some_element
    if key is not None:
        best = choose(cx, elements)
        if cx.is_extended:
            _assume_unbeaten(cx, better, elements, key, best)
        return best
    if isinstance(elements, tuple) and elements:
        if any(isinstance(each, Unknown) for each in elements):
            return cx.unknown(*elements, raises="by type")
        return reduce(
            lambda a, b: b if cx.branch(operators.order(cx, better, b, a)) else a, elements
        )
    best = choose(cx, elements)
    is_ordered = isinstance(best, Term) and not best.optional
    if cx.is_extended:
        best = narrow(cx, best)
        is_ordered = class_of(best) in (int, Epoch, Id, tuple)
    if is_ordered:
        is_beaten = bags.any_element(cx, elements, lambda v: operators.order(cx, better, v, best))
        cx.assume(logic.negation(is_beaten))
    return best


def _assume_unbeaten(
    cx: Context, better: operators.Operator, elements: Elements, key: Key, best: Value
) -> None:
    """Assume that no element certainly has a better key. A tie leaves the choice open."""

    def if_better(value: Value) -> tuple[Value, ...]:
        return (None,) if cx.branch(operators.order(cx, better, key(value), key(best))) else ()

    bags.assume_empty(cx, bags.transform(cx, elements, if_better))


def _sorted(cx: Context, values: Value, /, *, key: Key | None = None, reverse: Value = 0) -> Value:
    elements = elements_of(cx, values)
    _check_order(cx, elements, key)
    if type(reverse) not in (bool, int):
        cx.may_raise()
    elif key is None and is_plain(elements):
        return operators.evaluate_plain(cx, partial(sorted, reverse=reverse), elements)
    return bags.collect(list, bags.as_bag(elements))


def _check_order(cx: Context, elements: Elements, key: Key | None) -> None:
    """Interpret the keys and, in a goal, compare each pair. Only refusals and exceptions matter."""
    if key is not None:
        elements = bags.transform(cx, elements, lambda value: (key(value),))
        cx.unknown(elements, raises="never")
    if cx.in_goal:
        is_less = partial(operators.order, cx, operator.lt)
        bags.transform(
            cx,
            elements,
            lambda v: bags.transform(cx, elements, lambda w: (as_value(is_less(v, w)),)),
        )


def _next(cx: Context, iterator: Value, default: Value = _ABSENT, /) -> Value:
    if not isinstance(iterator, Iterator):
        return cx.unknown(iterator, () if default is _ABSENT else default)
    elements = iterator.contents
    if default is not _ABSENT and not operators.is_true(cx, elements):
        return default
    choose = bags.pick if default is _ABSENT else bags.some_element
    return choose(cx, elements[:1] if isinstance(elements, tuple) else elements)


def _iterator(contents: Elements, *sources: Value) -> Iterator:
    return Iterator(contents, any(isinstance(each, Iterator) and each.lazy for each in sources))


def _enumerate(cx: Context, values: Value, /, start: Value = 0) -> Value:
    elements = elements_of(cx, values)
    if isinstance(elements, tuple) and type(start) is int:
        return _iterator(tuple(enumerate(elements, start)), values)
    index = cx.forget() if type(start) is int else cx.unknown(start, raises="by type")
    return _iterator(bags.transform(cx, elements, lambda v: ((index, v),)), values)


def _zip(cx: Context, *values: Value, strict: Value = False) -> Value:
    columns = [elements_of(cx, each) for each in values]
    sequences = [column for column in columns if isinstance(column, tuple)]
    if len(sequences) == len(columns):
        if strict is not False and len(set(map(len, sequences))) > 1:
            cx.may_raise()
        return _iterator(tuple(zip(*sequences, strict=False)), *values)
    return _iterator(elements_of(cx, cx.unknown(strict, *columns)), *values)


def _reversed(cx: Context, values: Value, /) -> Value:
    elements = elements_of(cx, values)
    if is_set(values):
        raise DeadEndError
    return _iterator(elements[::-1] if isinstance(elements, tuple) else elements, values)


def _filter(cx: Context, function: Value, values: Value, /) -> Value:
    if function is not None:
        raise cx.unsupported("filter with a function")
    elements = elements_of(cx, values)
    if isinstance(elements, tuple):
        return _iterator(tuple(each for each in elements if operators.is_true(cx, each)), values)
    kept = bags.transform(cx, elements, lambda v: (v,) if operators.is_true(cx, v) else ())
    return _iterator(kept, values)


def _isinstance(cx: Context, value: Value, classes: Value, /) -> Value:
    classes = classes if type(classes) is tuple else (classes,)
    if not all(isinstance(each, type) for each in classes):
        raise cx.unsupported("isinstance with anything but classes")
    cls = class_of(narrow(cx, value))
    return as_value(cx.unknown_truth()) if cls is None else issubclass(cls, classes)


def _convert(function: Callable[..., Any], cx: Context, *arguments: Value) -> Value:
    """Implement a function that is translated only for plain numbers and strings."""
    arguments = tuple(narrow(cx, each) for each in arguments)
    if all(type(each) in (bool, int, str) for each in arguments):
        return operators.evaluate_plain(cx, function, *arguments)
    is_text = function in (str, repr) and len(arguments) == 1 and is_printable(arguments)
    return cx.unknown(*arguments, raises="never" if is_text else "maybe")


def _dict(cx: Context, values: Value = (), /) -> Value:
    if type(values) is dict or isinstance(values, Replies):
        return values
    return cx.unknown(values.contents if isinstance(values, Iterator) else values)


def _id(cx: Context, kind: Value, number: Value) -> Value:
    return (
        Id(kind, number) if (type(kind), type(number)) == (str, int) else cx.unknown(kind, number)
    )


def _ids(cx: Context, kind: Value, count: Value) -> Value:
    if (type(kind), type(count)) == (str, int):
        return ids(kind, count)
    is_nodes = isinstance(count, Arithmetic) and count.expr.eq(logic.NODES)
    if is_nodes and type(kind) is str and kind == cx.processes.group:
        return bags.processes_where(cx, lambda process: cx.processes.has_kind(process, kind))
    return cx.unknown(kind, count)


def first_epoch(cx: Context) -> Value:
    """Return `Epoch()`."""
    return Term(cx.number(0), Epoch)


def _outcome(
    cx: Context,
    state: Value,
    sends: Value = (),
    note: Value = "",
    sync: Value = False,
    *,
    label: Value = "",
    **others: Value,
) -> Value:
    if "others" in others:
        raise cx.unsupported("Outcome(others=...)")
    sends = (sends,) if class_of(sends) is Send else _collect(tuple, cx, sends)
    fields = {"state": state, "sends": sends, "note": note, "sync": sync, "label": label}
    return RecordValue(Outcome, {**fields, "others": others}, comparable=False)


def _envelope(cx: Context, src: Value, dst: Value, message: Value) -> Value:
    return RecordValue(Envelope, {"src": src, "dst": dst, "message": message}, comparable=False)


def _cluster(cx: Context, states: Value, messages: Value = ()) -> Value:
    fields = {"states": _collect(tuple, cx, states), "messages": _collect(tuple, cx, messages)}
    return RecordValue(Cluster, fields)


def _evolve(cx: Context, record: Value, /, **changes: Value) -> Value:
    if type(record) is not RecordValue:
        return cx.unknown(record, changes)
    if record.cls is Outcome:
        fields = dict(record.fields)
        return _outcome(cx, **{**fields.pop("others"), **fields, **changes})
    names = {field.alias: field.name for field in attrs.fields(record.cls)}
    if record.cls is Cluster or not changes.keys() <= names.keys():
        raise cx.unsupported(f"this change of a {record.cls.__name__}")
    changed = {names[alias]: value for alias, value in changes.items()}
    return attrs.evolve(record, fields={**record.fields, **changed})


def _rebuilt(cx: Context, state: Value, new: Value) -> Value:
    if type(state) is not RecordValue or type(new) is not RecordValue:
        return cx.unknown(state, new)
    if new.cls is state.cls:
        return new
    changes = {field.alias: new.fields[field.name] for field in attrs.fields(new.cls)}
    return _evolve(cx, state, **changes)


def _cast(cx: Context, annotation: Value, value: Value, /) -> Value:
    return value


#: Each function with its translation, which takes the context first.
FUNCTIONS: dict[Any, Callable[..., Value]] = {
    **{cls: partial(_collect, cls) for cls in (tuple, list, set, frozenset)},
    **{function: partial(_convert, function) for function in (abs, int, range, repr, str)},
    all: _all,
    any: _any,
    bool: _bool,
    dict: _dict,
    enumerate: _enumerate,
    filter: _filter,
    isinstance: _isinstance,
    len: _len,
    max: partial(_extreme, operator.gt),
    min: partial(_extreme, operator.lt),
    next: _next,
    reversed: _reversed,
    sorted: _sorted,
    sum: _sum,
    zip: _zip,
    attrs.evolve: _evolve,
    rebuilt: _rebuilt,
    cast: _cast,
    ids: _ids,
    Id: _id,
    Epoch: first_epoch,
    Outcome: _outcome,
    Envelope: _envelope,
    Cluster: _cluster,
}
#: The arguments that can be iterators, by function: a position, or a keyword.
ITERABLE_ARGUMENTS: dict[Any, tuple[int | str, ...]] = {
    **dict.fromkeys((tuple, list, set, frozenset, dict, sorted, enumerate, next), (0,)),
    **dict.fromkeys((all, any, sum, max, min), (0,)),
    filter: (1,),
    zip: (0, 1, 2),
    Outcome: (1, "sends"),
    Cluster: (0, 1, "states", "messages"),
}


def call_method(cx: Context, receiver: Value, name: str, arguments: list[Value]) -> Value:
    """Call a pure method of a built-in type, or `Epoch.next`."""
    if class_of(receiver) is Epoch and len(arguments) <= 1:
        return _next_epoch(cx, receiver, *arguments)
    if class_of(receiver) is dict:
        if name == "get" and len(arguments) in (1, 2):
            if cx.branch(operators.contains(cx, receiver, arguments[0])):
                return operators.subscript(cx, receiver, arguments[0])
            return arguments[1] if len(arguments) == 2 else None
        if name in ("keys", "values", "items") and not arguments:
            pairs = receiver.pairs if isinstance(receiver, Replies) else tuple(receiver.items())
            part = {"keys": lambda p: p[:1], "values": lambda p: p[1:], "items": lambda p: (p,)}
            return bags.transform(cx, pairs, part[name])
    if is_set(receiver) and len(arguments) == 1:
        other = _collect(frozenset, cx, arguments[0])
        if name in _SET_METHODS:
            return operators.binary(cx, _SET_METHODS[name], receiver, other)
        if name in ("issubset", "issuperset"):
            op = operator.le if name == "issubset" else operator.ge
            return as_value(operators.order(cx, op, receiver, other))
    is_lookup = type(receiver) is tuple and name == "index" and is_plain([receiver, *arguments])
    if is_lookup and cx.is_extended:
        return operators.evaluate_plain(cx, receiver.index, *arguments)
    if all(type(each) is str for each in (receiver, *arguments)) and "format" not in name:
        return operators.evaluate_plain(cx, getattr(receiver, name), *arguments)
    return cx.unknown(receiver, *arguments)


def _next_epoch(cx: Context, epoch: Term, owner: Value = None) -> Value:
    owner = narrow(cx, owner)
    process = bags.process_term(cx, owner)
    if owner is not None and process is None:
        return cx.unknown(owner)
    later = cx.arbitrary(logic.NUMBER)
    cx.assume(z3.And(later != logic.NO_NUMBER, logic.rank(later) > logic.rank(epoch.expr)))
    if process is not None:
        cx.assume(logic.owns(process, later))
    return Term(later, Epoch)


def id_attribute(cx: Context, process: Term, name: str) -> Value:
    """Return the `kind` or `number` of a symbolic process."""
    for id in cx.processes.fixed:
        if cx.branch(process.expr == cx.processes.term(id)):
            return getattr(id, name)
    return cx.processes.group if name == "kind" else cx.forget()
