"""What properties see of a process: the result of `Protocol.view` for its local state."""

from typing import Any

import attrs

from splitbrain.spec.protocol import Protocol
from splitbrain.spec.roles import belongs, roles_of
from splitbrain.spec.values import is_record

#: The view of a shared component that properties do not see.
UNSEEN = "unseen"


def is_shown(protocol: Protocol, component: type) -> bool:
    """Whether properties see components of this class, as they do if `view` names it."""
    shown = roles_of(type(protocol), "view")
    return bool(shown) and belongs(component, shown)


def marked_down(view: Any) -> Any:
    """The view with `up` False, if it has such a field. A computed `up` is the model's own."""
    if is_record(type(view)):
        field = attrs.fields_dict(type(view)).get("up")
        return attrs.evolve(view, **{field.alias or "up": False}) if field and field.init else view
    return view._replace(up=False) if "up" in getattr(view, "_fields", ()) else view


def hides_crash(view: Any) -> bool:
    """Whether the view of a crashed process does not show that it is down."""
    return getattr(view, "up", None) is not False
