"""Shared code of the readers of Helm values and of operators' resources."""

from splitbrain.configuration.container import MAX_REPLICAS
from splitbrain.configuration.diagnostics import InputError, Place, UnknownValueError
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.images import tag_version
from splitbrain.configuration.process import Storage
from splitbrain.configuration.settings import Note, Setting, integer, require_variables

RENDER = "Check the output of helm template."
OPERATOR_STEPS = Note(
    "the operator's own steps do no harm: its bootstrap, scaling and stop hooks are not modelled",
    "operator/steps",
)


def size_of(setting: Setting, least: int = 0) -> int:
    """Parse a number of servers. Raises InputError."""
    require_variables([setting])
    return within_limit(integer(setting), setting.name, setting.place, least)


def within_limit(size: int, name: str, place: Place, least: int = 0) -> int:
    """Return a number of servers, unless it is too large to expand. Raises InputError."""
    if not least <= size <= MAX_REPLICAS:
        raise InputError(place, f"{name} must be from {least} to {MAX_REPLICAS}")
    return size


def pod_count(tree: Tree, default: int) -> int:
    """Like `size_of`, for a value that may be absent."""
    return size_of(tree.setting("the number of pods")) if tree else default


def refuse(tree: Tree, keys: str) -> None:
    """Raise UnknownValueError if one of these dotted keys, separated by spaces, is in use."""
    for key in keys.split():
        if (value := tree.get(*key.split("."))).data and value.text != "false":
            message = f"{key} may change the servers or their settings, and is not applied"
            fix = "Check the rendered manifests, or the output of the running servers."
            raise UnknownValueError(value.place, message, fix)


def refuse_shared_claim(values: Tree, replicas: str) -> None:
    """Raise UnknownValueError if several pods are given one claim, instead of a template."""
    own = values.get("persistence")
    for claim in (own.get("existingClaim"), own.get("dataLogDir", "existingClaim")):
        if claim.text and replicas not in ("0", "1") and own.flag("enabled", default=True):
            message = "existingClaim names one claim for several pods, which may share their data"
            raise UnknownValueError(claim.place, message, RENDER)


def persistence(values: Tree, replicas: str) -> Storage:
    """Return the storage of a chart whose pods have claims unless `persistence.enabled` is false."""
    refuse_shared_claim(values, replicas)
    place = values.get("persistence", "enabled").place
    if values.flag("persistence", "enabled", default=True):
        return Storage("persistent", "a persistent volume claim", place)
    return Storage("ephemeral", "the pod's own storage (persistence.enabled is false)", place)


def version_of(tag: Tree, default: str = "") -> Setting | None:
    """Return the release that an image tag or a version field names."""
    text = tag_version(tag.text or default)
    return Setting("version", text, tag.place) if text else None


def unordered(spec: Tree) -> Setting | None:
    """Return the policy that may start pods together, in a workload's spec or in Helm values."""
    policy = spec.get("podManagementPolicy")
    return None if policy.text in ("", "OrderedReady") else policy.setting("podManagementPolicy")
