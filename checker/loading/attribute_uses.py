"""Tells whether the code around a class uses one of its attributes.

It reads bytecode, because a class in a notebook or at the prompt has no source.
"""

import dis
import gc
import re
import sys
from collections.abc import Iterator
from functools import cached_property, partial
from itertools import pairwise
from types import CellType, CodeType, FunctionType, ModuleType
from typing import Any, Literal

from splitbrain.errors import is_engine
from splitbrain.loading.source import module_tree
from splitbrain.search.sources import is_users_module
from splitbrain.spec.properties import Fold, Property

Use = Literal["used", "unused", "ambiguous"]

#: The values through which a namespace can lead to a function.
_HOLDERS = (
    dict, tuple, list, CellType, property, cached_property, staticmethod, classmethod, partial,
    Property, Fold,
)  # fmt: skip
#: A class in a qualified name. A function is followed by `<locals>`.
_CLASS_IN_PATH = re.compile(r"(\w+)\.(?!<locals>)")
_OWN_RECEIVERS = {"self", "cls"}
#: `environment.network` reads the fault model, and no attribute of the class.
_OTHER_RECEIVERS = {"environment", "budget"}
#: These take the name of an attribute as a string.
_LOOKUPS = {"getattr", "hasattr", "attrgetter", "vars", "__dict__"}


def use_of(cls: type, name: str) -> Use:
    """The use is ambiguous if each `x.name` may belong to another class with such a field."""
    modules = _modules_around(cls)
    class_names = {each.__name__ for each in _family(cls)}
    receivers = set[str]()
    for module in modules:
        for code in _code_in(module, cls):
            if name in code.co_consts and not _LOOKUPS.isdisjoint(code.co_names):
                return "used"
            if code.co_name in class_names and _reads_own_variable(code, name):
                return "used"
            found = set(_receivers(code, name))
            enclosing = _CLASS_IN_PATH.findall(code.co_qualname)
            if enclosing and class_names.isdisjoint(enclosing):
                found -= _OWN_RECEIVERS
            receivers |= found
    if receivers <= _OTHER_RECEIVERS:
        return "unused"
    if receivers & (_OWN_RECEIVERS | class_names):
        return "used"
    has_namesake = any(_has_other_field(module, cls, name) for module in modules)
    if not has_namesake:
        return "used"
    # By convention, `s` is a local state.
    return "unused" if receivers <= {"s", *_OTHER_RECEIVERS} else "ambiguous"


def _family(cls: type) -> list[type]:
    """A class with its bases and subclasses."""
    subclasses = [cls]
    for each in subclasses:
        subclasses += each.__subclasses__()
    return [*cls.__mro__, *subclasses]


def _modules_around(cls: type) -> list[ModuleType]:
    """The modules of a class and its bases, and those of the user that they import."""
    names = [base.__module__ for base in cls.__mro__]
    names = [name for name in names if name in sys.modules and not is_engine(name)]
    names = [name for name in dict.fromkeys(names) if name not in sys.stdlib_module_names]
    for name in names:
        for value in vars(sys.modules[name]).values():
            origin = _origin(value)
            if origin not in names and is_users_module(origin):
                names.append(origin)
    return [sys.modules[name] for name in names]


def _origin(value: Any) -> str:
    """The name of the module from which a global comes; "" for data."""
    # isinstance would evaluate a lazy object, such as Django's settings.
    if type(value) is ModuleType:
        return value.__name__
    if issubclass(type(value), type | FunctionType) or _is_wrapper(value):
        return str(value.__module__)
    return ""


def _is_wrapper(value: Any) -> bool:
    """Whether it is a function under `functools.cache`."""
    return hasattr(type(value), "cache_info")


def _code_in(module: ModuleType, cls: type) -> list[CodeType]:
    if tree := module_tree(module.__name__):
        codes = [compile(tree, module.__name__, "exec")]
    else:
        codes = [function.__code__ for function in _live_functions(module, cls)]
    for code in codes:
        codes += [constant for constant in code.co_consts if isinstance(constant, CodeType)]
    return codes


def _live_functions(module: ModuleType, cls: type) -> Iterator[FunctionType]:
    """The functions of a module that has no source, including the guards of its handlers."""
    waiting: list[Any] = [*cls.__mro__]
    waiting += [value for name, value in vars(module).items() if name != "__builtins__"]
    seen = set[int]()
    for value in waiting:
        if id(value) in seen:
            continue
        seen.add(id(value))
        if type(value) is FunctionType:
            waiting += [vars(value), value.__closure__]
            # Generated methods, such as `__eq__`, read every field.
            if value.__globals__ is vars(module):
                yield value
        elif issubclass(type(value), _HOLDERS):
            waiting += gc.get_referents(value)
        elif _origin(value) == module.__name__:
            waiting += vars(value).values()


def _reads_own_variable(class_body: CodeType, name: str) -> bool:
    """Whether a class body reads a name after assigning it. Before that, the name is a global."""
    is_assigned = False
    for instruction in dis.get_instructions(class_body):
        if instruction.argval == name:
            if instruction.opname == "LOAD_NAME" and is_assigned:
                return True
            is_assigned |= instruction.opname == "STORE_NAME"
    return False


def _receivers(code: CodeType, name: str) -> Iterator[str]:
    """For each `x.name`, the last operand of `x`."""
    if name not in code.co_names:
        return
    instructions = (i for i in dis.get_instructions(code) if i.opname != "EXTENDED_ARG")
    for previous, instruction in pairwise(instructions):
        if instruction.argval == name and instruction.opname.endswith(("_ATTR", "_METHOD")):
            # From Python 3.13 on, one instruction can load two variables.
            yield previous.argrepr.rpartition(" ")[2]


def _has_other_field(module: ModuleType, cls: type, name: str) -> bool:
    """Whether an unrelated class, such as that of a local state, declares this name."""
    for other in vars(module).values():
        if not issubclass(type(other), type) or is_engine(other.__module__):
            continue
        if name in getattr(other, "__annotations__", ()) and other not in _family(cls):
            return True
    return False
