"""Finds the attributes of a model that have no effect, although its author may expect one.

`message_loss = True` gets a remark, like any attribute that nothing reads. `crashes = 1` is refused,
because it can only be meant for the fault model.
"""

import sys
from collections.abc import Iterator
from functools import lru_cache
from typing import Any, NamedTuple

import attrs

from splitbrain.errors import ModelError, is_engine
from splitbrain.loading.environment_advice import SETTINGS, advice_for, with_setting
from splitbrain.loading.findings import LintFinding, finding_in
from splitbrain.loading.hidden_environment import hidden_environment
from splitbrain.search.sources import is_shipped
from splitbrain.semantics.environment import Budget, Environment
from splitbrain.spec.epochs import SPREAD
from splitbrain.spec.inspection.annotations import own_annotations
from splitbrain.spec.inspection.locations import class_location
from splitbrain.spec.ownership import BY_LOCATION, ownership_of
from splitbrain.spec.protocol import Protocol
from splitbrain.spec.subject import subject_class

#: The settings whose names have no other ordinary meaning. A topic has `partitions` too, and a
#: cache has `storage = "write-back"`.
_UNAMBIGUOUS = {
    "crashes", "drops", "lost_disks", "damaged_disks", "failed_disks",
    "network", "timing", "detector", "cuts", "links", "crash_mode",
}  # fmt: skip


class IgnoredSetting(NamedTuple):
    """An attribute without effect."""

    name: str
    value: Any
    owner: type
    #: The problem and its fix.
    text: str
    #: Whether it can only be meant for the fault model.
    is_mistake: bool

    @property
    def message(self) -> str:
        """The text with its location."""
        return f"{class_location(self.owner, self.name)}: {self.text}"


def check_settings(protocol: Protocol, environment: Environment) -> None:
    """Print the remarks, or raise ModelError if this environment goes against an attribute.

    Loading a model does not call this, so that its stored traces replay.
    """
    own = protocol.world()
    for setting in ignored_settings(type(protocol), own):
        if not setting.is_mistake:
            continue
        bases = (own or Environment(), environment)
        if all(with_setting(base, setting.name, setting.value) != base for base in bases):
            raise ModelError(setting.message)
    model: type = type(protocol)  # mypy does not accept a class with `__hash__` as hashable.
    for remark in setting_remarks(protocol):
        _print_once(model, remark)


@lru_cache(maxsize=1024)
def _print_once(model: type, remark: str) -> None:
    """A sweep or a test may check one class many times."""
    print(f"warning: {remark}", file=sys.stderr)


def setting_remarks(protocol: Protocol) -> list[str]:
    """A sentence for each attribute without effect."""
    remarks = [each.message for each in ignored_settings(type(protocol), protocol.world())]
    if hidden := hidden_environment(protocol):
        remarks.append(hidden)
    return remarks


def setting_findings(model: type[Protocol]) -> Iterator[LintFinding]:
    """The ignored settings that can have no other purpose, for `lint`."""
    for setting in ignored_settings(model, model.environment):
        if setting.is_mistake:
            yield finding_in(setting.owner, setting.name, "value", setting.text)


def ignored_settings(
    model: type[Protocol], own: Environment | None = None
) -> Iterator[IgnoredSetting]:
    """Those of a model or adapter, including inherited ones. `own` is its declared fault model."""
    if is_shipped(model):
        return
    own = own if isinstance(own, Environment) else Environment()
    written = subject_class(model).written_class(model)
    parameters = attrs.fields_dict(model)
    for name, owner in _users_members(written).items():
        is_parameter = name in parameters
        value = parameters[name].default if is_parameter else vars(owner)[name]
        # isinstance would evaluate a lazy object, such as Django's settings.
        is_fault_model = issubclass(type(value), Environment | Budget)
        is_setting = is_fault_model or name in SETTINGS
        if name.startswith("_") or not (is_fault_model or _is_plain(value)):
            continue
        if is_parameter and written is not model and not is_setting:
            # The parameters of an adapter are also passed to its driver.
            continue
        if is_parameter and SPREAD in parameters[name].metadata:
            # The checker reads it.
            continue
        # Most models have no attribute that gets this far.
        from splitbrain.loading.attribute_uses import use_of

        use = use_of(written, name)
        is_valid = with_setting(own, name, value) is not None
        is_certain = is_valid and not is_parameter and (is_fault_model or name in _UNAMBIGUOUS)
        is_doubtful = (use == "ambiguous" and is_valid) or (use == "probably read" and is_certain)
        if use != "unread" and not is_doubtful:
            continue
        # A test in another file may choose between the environments of a class.
        is_alternative = is_fault_model and "environment" in vars(owner)
        is_mistake = is_certain and use == "unread" and not is_alternative
        text = f"{owner.__name__}.{name} {advice_for(model, own, name, value)}"
        yield IgnoredSetting(name, value, owner, text, is_mistake)


def _users_members(cls: type) -> dict[str, type]:
    """The class that defines each member, except those that splitbrain or a library declares too."""
    ownership = ownership_of(cls)
    package = cls.__module__.partition(".")[0]
    declared = set[str]()
    for base in cls.__mro__:
        is_model = issubclass(base, Protocol) or hasattr(base, "__protocol__")
        is_near = base.__module__.partition(".")[0] == package or BY_LOCATION.is_users(
            base.__module__
        )
        # An installed base that is no model may be a library's, whose attributes are not the user's.
        if not (ownership.is_users(base.__module__) and (is_model or is_near)):
            declared.update(vars(base), own_annotations(base))
    owners = {name: base for base in reversed(cls.__mro__) for name in vars(base)}
    return {name: owner for name, owner in owners.items() if name not in declared}


def _is_plain(value: Any) -> bool:
    """Whether it is data, and neither a method nor a declaration such as `clients = KeyValue()`."""
    kind = type(value)
    if issubclass(kind, int | str):
        return True
    is_declaration = any(is_engine(base.__module__) for base in kind.__mro__)
    return not (callable(value) or hasattr(kind, "__get__") or is_declaration)
