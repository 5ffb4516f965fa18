"""Distinguishes a check that lacks a module or a name from a lock that has a bug."""

from traceback import walk_tb
from types import ModuleType

ADVICE = (
    "This says nothing about the lock: correct the import or the name, or install the package that"
    " has it"
)


def is_missing_name(error: BaseException, harness_file: str, *, has_called: bool) -> bool:
    """Whether an exception shows that the check is incomplete.

    Args:
        error: An exception that the code has not handled.
        harness_file: The file of `main`. In any other, a wrong name is a bug of the checked code.
        has_called: Whether the process has called a store. Until then, it is only starting.
    """
    if isinstance(error, ImportError) or type(error) in (SyntaxError, IndentationError, TabError):
        return True
    if not isinstance(error, NameError | AttributeError):
        return False
    if not has_called:
        return True
    # A proxy, such as `node`, raises on behalf of its caller.
    frames = [f for f, _ in walk_tb(error.__traceback__) if f.f_code.co_name != "__getattr__"]
    if not (error.name and frames and frames[-1].f_code.co_filename == harness_file):
        return False
    frame = frames[-1]
    if isinstance(error, NameError):
        # A variable that only some runs assign is a bug.
        return error.name not in (*frame.f_code.co_varnames, *frame.f_code.co_freevars)
    if issubclass(type(error.obj), ModuleType | type):
        return True
    # So is an unexpected reply such as None, or an attribute that the file's own lock has not set.
    return type(error.obj).__module__ not in ("builtins", frame.f_globals.get("__name__"))
