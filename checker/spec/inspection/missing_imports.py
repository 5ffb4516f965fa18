"""Says which import a model lacks."""

import re
import sys

#: Models use these beside splitbrain's names, so authors take them for ours.
ATTRS_NAMES = frozenset({"Factory", "define", "evolve", "field", "frozen"})
#: Exported, but not by `import *`.
_UNLISTED_EXPORTS = ("Contenders",)


def import_advice(error: BaseException) -> str:
    """Return a suffix for the message of an error that a known import fixes, or ""."""
    if isinstance(error, ImportError) and error.name == "splitbrain":
        match = re.match(r"cannot import name '(\w+)'", str(error))
        if match and match[1] in ATTRS_NAMES:
            return f": write `from attrs import {match[1]}`"
    # A variable that is read before its assignment raises a NameError too.
    if not isinstance(error, NameError) or "is not defined" not in str(error):
        return ""
    if error.name in ("attrs", "splitbrain"):
        return f": add `import {error.name}`"
    if error.name in ATTRS_NAMES:
        return f": add `from attrs import {error.name}`"
    # Python loads a package before its modules. Only its list of names is needed.
    if error.name in (*sys.modules["splitbrain"].__all__, *_UNLISTED_EXPORTS):
        return f": add `from splitbrain import {error.name}`"
    return ""
