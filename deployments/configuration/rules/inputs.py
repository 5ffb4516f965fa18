"""Reads values for a rule. An unknown value raises `InputError`, which the runner reports."""

import re
from collections.abc import Sequence

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import UnknownValueError
from splitbrain.configuration.foreign import template
from splitbrain.configuration.settings import DEFINITIONS, Setting, require_variables, unfilled

#: The readers' names for a host's own name, for what a script or Ansible looks up on a host, and
#: for the values that systemd, cloud-init, Kubernetes and templates supply.
_LOOKED_UP = re.compile(
    r"HOSTNAME|DOMAIN|\w+_of_.+|%[a-zA-Z]|(?i:(?:coreos_\w*)?(?:private|public)_ipv4)"
    r"|lookup_dig_\w+|a value of the pod|the value of .+"
    r"|metadata\.name|\w+_SERVICE_(?:HOST|PORT\w*)|\w+_PORT_\d+_TCP\w*"
)


def require_known(*settings: Setting | None) -> None:
    """Raise if one of these settings has a variable without a value, or a placeholder."""
    for setting in filter(None, settings):
        require_variables([setting])
        if unfilled(setting.text) or re.search(r"\$[\w({]|\{\{", setting.text):
            message = f"{setting.name} has an unresolved placeholder"
            raise UnknownValueError(setting.place, message, "Render the template first.")


def known_text(setting: Setting | None) -> str:
    """Return a value in lower case without quotes, or "" if it is unset. Raises if it is unknown."""
    require_known(setting)
    return setting.text.strip(" \"'").lower() if setting else ""


def require_comparable(settings: Sequence[Setting | None]) -> None:
    """Raise if it is unknown whether the nodes agree. With the same variable on all, they do."""
    if len({setting and setting.text for setting in settings}) > 1:
        require_known(*settings)


def is_assigned(node: Node, variable: str) -> bool:
    """Whether the platform gives a variable its value when the node starts, as for a pod's IP."""
    if variable in node.workload.assigned_variables or _LOOKED_UP.fullmatch(variable):
        return True
    if node.volume and re.fullmatch(r"(?:MY_)?POD_\w+", variable):
        return True  # A chart or an operator defines these for its pods.
    if template(variable):
        return True  # A template is rendered for each host.
    # These formats create the machines, and refer to their addresses by attributes.
    return node.workload.platform in DEFINITIONS and not variable.isupper()


def require_address(node: Node, *settings: Setting | None) -> None:
    """Raise if a name or an address depends on a variable that the user has to set.

    A value that the platform assigns is taken to be that of the right node: no file could show it.
    """
    for setting in filter(None, settings):
        # Some formats have no variables, and leave them in the text for a tool such as envsubst.
        variables = setting.missing or re.findall(r"\$\{(\w+)\}", setting.text)
        unset = tuple(name for name in variables if not is_assigned(node, name))
        require_variables([evolve(setting, missing=unset)])


def require_whole_urls(node: Node, setting: Setting | None) -> None:
    """Raise if a variable may stand for whole entries of a list, and not only for hosts or ports."""
    if setting and not has_whole_urls(setting):
        require_address(node, setting)


def has_whole_urls(setting: Setting) -> bool:
    """Whether every entry shows its form, as `http://${HOST}:2379` and `${HOST}:2181` do."""
    is_inline = all(name in setting.text for name in setting.missing)
    entries = setting.text.strip(" \"'").split(",")
    return is_inline and all(re.fullmatch(r"\s*(?:\w+://)?[^/]*:(?!//).+", e) for e in entries)
