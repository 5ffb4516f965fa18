"""The facts of the operating systems on which a playbook is followed if it depends on them."""

import re
from collections.abc import Callable, Iterator, Mapping

from splitbrain.configuration.platforms.ansible.project import Project

Facts = Mapping[str, str]
_RED_HAT_LIKE = ("AlmaLinux", "Amazon", "Fedora", "OracleLinux", "Rocky")
_PLATFORMS = tuple(
    {"distribution": name, "os_family": family, "pkg_mgr": manager, "system": "Linux"}
    for name, family, manager in (
        ("Ubuntu", "Debian", "apt"),
        ("Debian", "Debian", "apt"),
        ("CentOS", "RedHat", "yum"),
        ("RedHat", "RedHat", "dnf"),
        *((name, "RedHat", "dnf") for name in _RED_HAT_LIKE),
        ("SLES", "Suse", "zypper"),
        ("Alpine", "Alpine", "apk"),
        ("Archlinux", "Archlinux", "pacman"),
    )
)
#: The others are followed only if the playbook tells them apart from these.
_COMMON = _PLATFORMS[:4]
_FACT = re.compile(r"ansible_(?:facts\W+)?(?:os_family|distribution|pkg_mgr|system)\b")


def platforms(project: Project, is_relevant: Callable[[str], bool]) -> Iterator[tuple[Facts, bool]]:
    """Yield each platform, and whether the playbook names it; none if it asks for no such fact."""
    text = " ".join(f"{path} {project.read(path).text}" for path in project.parsed)
    if not _FACT.search(text) or not is_relevant(text):
        return
    for facts in _PLATFORMS:
        common = facts in _COMMON
        family = facts["os_family"]
        name = facts["distribution"] + (f"|{family}" if common or family != "RedHat" else "")
        named = bool(re.search(rf"""(?i)["'](?:{name})["']|(?:{name})\.ya?ml""", text))
        if common or named:
            yield facts, named
