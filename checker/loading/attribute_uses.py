"""Tells whether the code around a class reads one of its attributes.

It reads bytecode, because a class in a notebook or at the prompt has no source.
"""

import dis
import gc
import re
import sys
from collections.abc import Iterator
from functools import lru_cache
from itertools import pairwise
from types import CodeType, FunctionType, ModuleType
from typing import Any, Literal

from splitbrain.errors import is_engine
from splitbrain.host.undo import catch_warnings, restoring
from splitbrain.loading.source import module_tree
from splitbrain.spec.inspection.annotations import own_annotations
from splitbrain.spec.ownership import ownership_of

#: Some `x.name` has an unknown `x` in the two middle cases. That use is ambiguous if another
#: class, such as that of a local state, has a field of this name.
Use = Literal["read", "probably read", "ambiguous", "unread"]

#: A class in a qualified name. A function is followed by `<locals>`.
_CLASS_IN_PATH = re.compile(r"(\w+)\.(?!<locals>)")
#: `environment.network` reads the fault model, and no attribute of the class.
_OTHER_RECEIVERS = {"environment", "budget"}
#: These take the name of an attribute as a string.
_LOOKUPS = {"getattr", "hasattr", "attrgetter", "vars", "__dict__"}


@lru_cache(maxsize=1024)
def use_of(cls: type, name: str) -> Use:
    """How the modules of a class, and the user's modules that they import, use an attribute."""
    modules = _modules_around(cls)
    class_names = {each.__name__ for each in _family(cls)}
    receivers = set[str]()
    for code in (code for module in modules for code in _code_in(module)):
        if code.co_name in class_names and _reads_own_variable(code, name):
            return "read"
        found = set(_receivers(code, name))
        enclosing = _CLASS_IN_PATH.findall(code.co_qualname)
        if enclosing and class_names.isdisjoint(enclosing):
            found -= {"self", "cls"}
        elif enclosing and code.co_argcount > 1 and code.co_varnames[0] in found - {"s"}:
            # As in the guard `lambda m, s: m.drops`. By convention, `s` is a local state.
            return "read"
        receivers |= found - _OTHER_RECEIVERS
    if not receivers:
        return "unread"
    if receivers & {"self", "cls", "model", *class_names}:
        return "read"
    if not any(_has_other_field(module, cls, name) for module in modules):
        return "probably read"
    return "unread" if receivers == {"s"} else "ambiguous"


def _family(cls: type) -> list[type]:
    """A class with its bases and subclasses."""
    subclasses = [cls]
    for each in subclasses:
        subclasses += each.__subclasses__()
    return [*cls.__mro__, *subclasses]


def _modules_around(cls: type) -> list[ModuleType]:
    names = [base.__module__ for base in cls.__mro__]
    names = [name for name in names if name in sys.modules and not is_engine(name)]
    names = [name for name in dict.fromkeys(names) if name not in sys.stdlib_module_names]
    ownership = ownership_of(cls)
    for name in names:
        for value in vars(sys.modules[name]).values():
            origin = _origin(value)
            if origin not in names and origin in sys.modules and ownership.is_users(origin):
                names.append(origin)
    return [sys.modules[name] for name in names]


def _origin(value: Any) -> str:
    """The name of the module from which a global comes; "" for data."""
    # isinstance would evaluate a lazy object, such as Django's settings.
    if type(value) is ModuleType:
        return value.__name__
    is_cached_function = hasattr(type(value), "cache_info")
    if issubclass(type(value), type | FunctionType) or is_cached_function:
        return str(value.__module__)
    return ""


@restoring
def _code_in(module: ModuleType) -> list[CodeType]:
    # The import has shown the compiler's warnings, and a test may treat them as errors by now.
    catch_warnings(action="ignore")
    if tree := module_tree(module.__name__):
        codes = [compile(tree, module.__name__, "exec")]
    else:
        # Every function refers to the globals of its module.
        holders = gc.get_referrers(vars(module))
        codes = [each.__code__ for each in holders if type(each) is FunctionType]
    for code in codes:
        codes += [constant for constant in code.co_consts if isinstance(constant, CodeType)]
    return codes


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
    """For each `x.name` or `getattr(x, "name")`, the last operand of `x`."""
    is_looked_up = name in code.co_consts and not _LOOKUPS.isdisjoint(code.co_names)
    if name not in code.co_names and not is_looked_up:
        return
    operations = ("_ATTR", "_METHOD", "LOAD_CONST") if is_looked_up else ("_ATTR", "_METHOD")
    instructions = (i for i in dis.get_instructions(code) if i.opname != "EXTENDED_ARG")
    for previous, instruction in pairwise(instructions):
        if instruction.argval == name and instruction.opname.endswith(operations):
            # One instruction can load two variables.
            yield previous.argrepr.rpartition(" ")[2]


def _has_other_field(module: ModuleType, cls: type, name: str) -> bool:
    for other in vars(module).values():
        if not issubclass(type(other), type) or is_engine(other.__module__):
            continue
        if name in own_annotations(other) and other not in _family(cls):
            return True
    return False
