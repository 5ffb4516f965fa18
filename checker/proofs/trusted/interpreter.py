"""Calls the functions of a model on symbolic values, and looks up attributes.

Code of the model is always interpreted, even on concrete arguments. Python itself only evaluates
operators and built-in functions on plain values, which cannot depend on the number of nodes.
"""

import inspect
from enum import Enum, EnumType
from functools import cache, lru_cache, partial
from types import FunctionType, ModuleType
from typing import Any

import attrs

from splitbrain.proofs.trusted import bags, library, logic, operators, subset
from splitbrain.proofs.trusted.audit import Audit, is_one_of
from splitbrain.proofs.trusted.classes import MISSING, find_member, is_stored
from splitbrain.proofs.trusted.frames import Frame
from splitbrain.proofs.trusted.paths import Context, DeadEndError
from splitbrain.proofs.trusted.refusal import RefusedError
from splitbrain.proofs.trusted.source import location_of, module_variables
from splitbrain.proofs.trusted.values import (
    Arithmetic,
    Iterator,
    Method,
    ModelValue,
    OptionalField,
    RecordValue,
    Term,
    Unknown,
    Value,
    is_plain,
)
from splitbrain.spec.epochs import Epoch
from splitbrain.spec.inspection.annotations import signature_of
from splitbrain.spec.protocol import Outcome, Protocol
from splitbrain.spec.values import Id, order_key

_MAX_DEPTH = 25
_LIBRARY = tuple(library.FUNCTIONS)

_library_signature = cache(inspect.signature)


@lru_cache(maxsize=512)
def _signature(function: FunctionType) -> inspect.Signature:
    """Return the parameters that a function's code has, whatever a decorator declares."""
    bare = FunctionType(function.__code__, {}, None, function.__defaults__, function.__closure__)
    bare.__kwdefaults__ = function.__kwdefaults__
    return signature_of(bare)


class Interpreter:
    """Interprets one model. Its methods must be called during an exploration of `cx`."""

    def __init__(self, cx: Context, audit: Audit, model: Protocol) -> None:
        self.cx = cx
        self.model = ModelValue(model)
        self._audit = audit
        self._depth = 0

    def call_hook(self, name: str, *arguments: Value) -> Value:
        """Call a method of the model."""
        self.cx.location = location_of(getattr(type(self.model.instance), name))
        return self.call(self.attribute(self.model, name), list(arguments), {})

    def load(self, value: Any) -> Value:
        """Convert a constant of the model, which the audit has found to be immutable."""
        cx = self.cx
        kind = type(value)
        if value is None or kind in (bool, int, str, FunctionType, ModuleType):
            return value
        if kind is float:
            return cx.forget()
        if is_one_of(value, _LIBRARY) or (isinstance(value, type) and self._is_model_class(value)):
            return value
        if kind is Id and tuple(map(type, value)) == (str, int, bool) and value.is_id:
            return value
        if kind in (tuple, list):
            return kind(map(self.load, value))
        if kind in (set, frozenset):
            return bags.collect(kind, tuple(map(self.load, sorted(value, key=order_key))))
        if kind is dict and is_plain(self.load(tuple(value))):
            return {key: self.load(each) for key, each in value.items()}
        if kind is Epoch and attrs.astuple(value) == attrs.astuple(Epoch()):
            return library.first_epoch(cx)
        is_class = isinstance(value, type)
        cls = value if is_class else kind
        if is_one_of(cls, _LIBRARY) or not (attrs.has(cls) or isinstance(cls, EnumType)):
            raise subset.unsupported_constant(cx.location, value)
        self._audit.check(cls, cx.location, pure=True)
        if is_class or isinstance(value, Enum):
            return value
        return RecordValue(
            cls, {f.name: self.load(getattr(value, f.name)) for f in attrs.fields(kind)}
        )

    def attribute(self, value: Value, name: str, after: type | None = None) -> Value:
        """Return `value.name`. With `after`, return `super(after, value).name`."""
        cx = self.cx
        value = operators.narrow(cx, value)
        cls = type(value.instance) if isinstance(value, ModelValue) else operators.class_of(value)
        if after is not None:
            if cls is None or after not in cls.__mro__:
                raise cx.unsupported("this use of super()")
            return self._member(cls.__mro__[cls.__mro__.index(after) + 1 :], name, value)
        # One flat list, so that a review of the trusted code sees every attribute that is allowed.
        match value:
            case None:
                raise DeadEndError
            case ModelValue(instance) if name in attrs.fields_dict(type(instance)):
                return self._parameter(name)
            case RecordValue(fields=fields) if name in fields and (cls, name) != (
                Outcome,
                "others",
            ):
                field = fields[name]
                return operators.narrow(cx, field) if isinstance(field, OptionalField) else field
            case Enum() if name in ("name", "value") and name not in vars(type(value)):
                return self.load(getattr(value, name))
            case ModelValue() | RecordValue() | Enum() if cls is not None:
                return self._member(cls.__mro__, name, value)
            case EnumType() if name in value.__members__:
                return value[name]
            case type() if not is_one_of(value, _LIBRARY):
                return self._member(value.__mro__, name, MISSING)
            case ModuleType() if name in module_variables(value, name):
                return self.load(module_variables(value, name)[name])
            case Id() if name in ("kind", "number"):
                return getattr(value, name)
            case Term() if cls is Id and name in ("kind", "number"):
                return library.id_attribute(cx, value, name)
            case Term() if cls is Epoch and name == "next":
                return Method(name, value)
            case Unknown() if name not in subset.MUTATORS:
                is_computed = name in self._audit.computed
                return cx.unknown(value, raises="maybe" if is_computed else "by type")
        if cls not in (None, Epoch) and name in subset.PURE_METHODS and hasattr(cls, name):
            return Method(name, value)
        raise cx.unsupported(f"the {'method' if name in subset.MUTATORS else 'attribute'} {name}")

    def call(self, callee: Value, arguments: list[Value], keywords: dict[str, Value]) -> Value:
        """Return `callee(*arguments, **keywords)`."""
        cx = self.cx
        if isinstance(callee, Method) and not isinstance(callee.function, str):
            arguments = [callee.receiver, *arguments]
            callee = callee.function
        if is_one_of(callee, _LIBRARY):
            return self._call_library(callee, arguments, keywords)
        if isinstance(callee, FunctionType):
            return self._call_function(callee, arguments, keywords)
        if isinstance(callee, Method) and callee.function == "join":
            arguments = [
                each.contents if isinstance(each, Iterator) else each for each in arguments
            ]
        if any(isinstance(each, Iterator) for each in (*arguments, *keywords.values())):
            raise cx.unsupported("this use of an iterator")
        if isinstance(callee, Method) and isinstance(callee.function, str) and not keywords:
            return library.call_method(cx, callee.receiver, callee.function, arguments)
        if isinstance(callee, type) and attrs.has(callee) and not self._is_model_class(callee):
            return self._construct(callee, arguments, keywords)
        receiver = callee.receiver if isinstance(callee, Method) else callee
        return cx.unknown(receiver, *arguments, keywords)

    def _is_model_class(self, cls: type) -> bool:
        return cls in type(self.model.instance).__mro__

    def _parameter(self, name: str) -> Value:
        instance = self.model.instance
        if name == "nodes":
            return Arithmetic(logic.NODES)
        field = attrs.fields_dict(type(instance))[name]
        is_derived = getattr(field.default, "takes_self", False) or field.converter
        if is_derived or not field.init or not is_stored(type(instance), name):
            raise RefusedError(
                self.cx.location,
                f"the parameter {name} is computed, so it may depend on the number of nodes: compute"
                " it in a method instead",
            )
        self.cx.notes.parameters.add(name)
        return self.load(getattr(instance, name))

    def _member(self, classes: tuple[type, ...], name: str, receiver: Value) -> Value:
        """Look up a class attribute, and bind it unless `receiver` is MISSING."""
        member = find_member(classes, name)
        if type(member) is staticmethod:
            return self.load(member.__func__)
        if type(member) is FunctionType and receiver is not MISSING:
            return Method(member, receiver)
        if type(member) is property and receiver is not MISSING:
            return self.call(self.load(member.fget), [receiver], {})
        if member is MISSING or hasattr(type(member), "__set__"):
            raise self.cx.unsupported(f"the attribute {name}")
        self._audit.check(member, self.cx.location)
        return self.load(member)

    def _call_library(self, callee: Any, arguments: list[Value], keywords: dict[str, Any]) -> Value:
        cx = self.cx
        translation = library.FUNCTIONS[callee]
        iterables = library.ITERABLE_ARGUMENTS.get(callee, ())
        if callee in (max, min) and len(arguments) > 1:
            iterables = ()
        for position, value in (*enumerate(arguments), *keywords.items()):
            if isinstance(value, Iterator) and position not in iterables:
                raise cx.unsupported("this use of an iterator")
        if callee in (max, min, sorted) and keywords.get("key") is not None:
            key = keywords["key"]
            is_lambda = isinstance(key, partial)
            keywords = {**keywords, "key": key if is_lambda else lambda v: self.call(key, [v], {})}
        try:
            _library_signature(translation).bind(cx, *arguments, **keywords)
        except TypeError:
            raise cx.unsupported(f"this call of {callee.__name__}") from None
        return translation(cx, *arguments, **keywords)

    def _call_function(
        self, function: FunctionType, arguments: list[Value], keywords: dict[str, Value]
    ) -> Value:
        cx = self.cx
        source = self._audit.source(function)
        variables = self._bind(function, arguments, keywords)
        for name, value in variables.items():
            if isinstance(value, Iterator) and not subset.is_read_once(source, name):
                raise cx.unsupported("an iterator that may be read twice")
            if type(value) is tuple and any(isinstance(each, Iterator) for each in value):
                raise cx.unsupported("this use of an iterator")
        if self._depth == _MAX_DEPTH:
            raise cx.unsupported(f"recursion deeper than {_MAX_DEPTH} calls")
        caller = cx.location
        is_property = cx.in_goal and not cx.in_view and self._depth == 0
        frame = Frame(self, source, variables, returns_verdict=is_property and cx.is_extended)
        self._depth += 1
        try:
            result = frame.run()
        finally:
            self._depth -= 1
        # An exception keeps its own location.
        cx.location = caller
        return result

    def _construct(self, cls: type, arguments: list[Value], keywords: dict[str, Value]) -> Value:
        given = self._bind(vars(cls)["__init__"], [None, *arguments], keywords, defaults=False)
        fields = {}
        for field in attrs.fields(cls):
            factory = getattr(field.default, "factory", None)
            if field.alias in given:
                fields[field.name] = given[field.alias]
            else:
                fields[field.name] = self.load(factory() if factory else field.default)
        return RecordValue(cls, fields)

    def _bind(
        self,
        function: FunctionType,
        arguments: list[Value],
        keywords: dict[str, Value],
        defaults: bool = True,
    ) -> dict[str, Value]:
        """Match arguments to parameters.

        Args:
            defaults: Add those that are not given.
        """
        signature = _signature(function)
        try:
            given = dict(signature.bind(*arguments, **keywords).arguments)
        except TypeError as error:
            raise RefusedError(
                self.cx.location, f"{function.__qualname__} cannot be called: {error}"
            ) from None
        if defaults:
            for name, parameter in signature.parameters.items():
                if name not in given:
                    is_variadic = parameter.kind is parameter.VAR_POSITIONAL
                    given[name] = () if is_variadic else self.load(parameter.default)
        return given
