"""The effect of a request on one object. The checks are in the order of a real API server."""

import json
from typing import NamedTuple

from splitbrain.locks.rules import STRICT_STORES
from splitbrain.locks.stores.kubernetes_schema import (
    DecodeError,
    Json,
    decoded,
    is_namespace,
    problems,
    unsupported,
)

STRATEGIC_PATCH = "application/strategic-merge-patch+json"
_RESOURCES = {"Lease": "leases.coordination.k8s.io", "ConfigMap": "configmaps"}


class Request(NamedTuple):
    """A request about one Lease or ConfigMap."""

    method: str
    api_version: str
    kind: str
    namespace: str
    name: str
    body: bytes
    media_type: str
    #: Whether an unknown field is an error. Otherwise the server drops it.
    is_strict: bool
    #: See `Program.rules`.
    rules: int

    @property
    def subject(self) -> str:
        """The object, as the server's messages name it."""
        return f'{_RESOURCES[self.kind]} "{self.name}"'


class ApiError(Exception):
    """A failure status. Its arguments are the code, the reason and possibly a message."""


def requested_object(request: Request, old: Json | None) -> Json | None:
    """The object after a request, or None if it is deleted. Raises ApiError."""
    if not STRICT_STORES.is_in(request.rules):
        return _unvalidated_object(request, old)
    body: Json = json.loads(request.body or b"{}")
    if request.method == "POST":
        return _created(request, _decoded(request, body), old)
    if request.method == "PUT":
        return _replaced(request, _decoded(request, body), old)
    if old is None:
        raise _not_found(request)
    if request.method == "PATCH":
        return _updated(request, _decoded(request, _patched(request, body, old)), old)
    if request.method == "DELETE":
        _check_deletion(request, body, old)
        return None
    return old


def _not_found(request: Request) -> ApiError:
    return ApiError(404, "NotFound", f"{request.subject} not found")


def _conflict(request: Request, cause: str) -> ApiError:
    return ApiError(409, "Conflict", f"Operation cannot be fulfilled on {request.subject}: {cause}")


def _decoded(request: Request, body: Json) -> Json:
    try:
        new = decoded(body, request.kind, is_strict=request.is_strict)
    except DecodeError as error:
        if request.method == "PATCH":
            raise ApiError(422, "Invalid", str(error)) from None
        raise ApiError(400, "BadRequest", str(error)) from None
    metadata = new.get("metadata", {})
    for field, value, expected in (
        ("apiVersion", new.get("apiVersion"), request.api_version),
        ("kind", new.get("kind"), request.kind),
        ("namespace", metadata.get("namespace"), request.namespace),
        ("name", metadata.get("name"), request.name),
    ):
        if value != expected and (value or field == "name"):
            raise ApiError(400, "BadRequest", f"{field} is {value!r}, but the URL has {expected!r}")
    return new


def _validated(request: Request, new: Json) -> Json:
    if not is_namespace(request.namespace):
        raise ApiError(404, "NotFound", f'namespaces "{request.namespace}" not found')
    if problem := next(problems(new), None):
        raise ApiError(422, "Invalid", problem)
    return new


def _version(resource: Json) -> int | None:
    """The resource version: 0 if there is none, and None if it is not a number."""
    text = resource["metadata"].get("resourceVersion") or "0"
    return int(text) if text.isdecimal() else None


def _created(request: Request, new: Json, old: Json | None) -> Json:
    new = _validated(request, new)
    if _version(new):
        raise ApiError(500, "", "resourceVersion should not be set on objects to be created")
    if old:
        raise ApiError(409, "AlreadyExists", f"{request.subject} already exists")
    return new


def _replaced(request: Request, new: Json, old: Json | None) -> Json:
    # Unlike a ConfigMap, a Lease is created by an update.
    if old is None and request.kind != "Lease":
        raise _not_found(request)
    if _has_other_uid(new, old):
        raise _conflict(request, "Precondition failed: UID")
    return _updated(request, new, old) if old else _validated(request, new)


def _has_other_uid(new: Json, old: Json | None) -> bool:
    uid = new["metadata"].get("uid")
    return bool(uid) and (old is None or uid != old["metadata"]["uid"])


def _updated(request: Request, new: Json, old: Json) -> Json:
    version = _version(new)
    if version is None:
        raise ApiError(500, "", "resourceVersion is not a number")
    if not version and request.kind == "Lease":
        raise ApiError(422, "Invalid", "resourceVersion must be specified for an update")
    if version and version != _version(old):
        raise _conflict(request, "the object has been modified")
    if _has_other_uid(new, old):
        raise ApiError(422, "Invalid", "uid is immutable")
    if old.get("immutable"):
        for field in ("data", "binaryData", "immutable"):
            if new.get(field) != old.get(field):
                raise ApiError(422, "Invalid", f"{field} of an immutable ConfigMap cannot change")
    return _validated(request, new)


def _patched(request: Request, patch: Json, old: Json) -> Json:
    if request.media_type != STRATEGIC_PATCH:
        return merged(old, patch)
    patch = json.loads(request.body or b"{}", object_hook=_strategic_fields)
    owners = old["metadata"].get("ownerReferences")
    match patch:
        case {"metadata": {"ownerReferences": list(added)}} if owners and added != owners:
            raise unsupported("a strategic merge of ownerReferences")
    return merged(old, patch)


def _strategic_fields(fields: Json) -> Json:
    for name, value in fields.items():
        if name.startswith("$"):
            raise unsupported(f"the patch directive {name}")
        # Only this kind of request accepts 10.0 as an integer.
        if isinstance(value, float) and value.is_integer():
            fields[name] = int(value)
    return fields


def _check_deletion(request: Request, body: Json, old: Json) -> None:
    try:
        options = decoded(body, "DeleteOptions", is_strict=False)
    except DecodeError as error:
        raise ApiError(500, "", str(error)) from None
    if options.get("kind") not in (None, "", "DeleteOptions"):
        raise ApiError(500, "", "the body of a deletion must have the kind DeleteOptions")
    # The other policies leave the object until the garbage collector has seen it.
    if options.get("propagationPolicy", "Background") != "Background":
        raise unsupported(f"the propagationPolicy {options['propagationPolicy']}")
    for field, value in options.get("preconditions", {}).items():
        if value != old["metadata"][field]:
            raise _conflict(request, f"the {field} in the precondition does not match")


def merged(target: Json, patch: Json) -> Json:
    """Apply a JSON merge patch."""
    result = dict(target)
    for name, value in patch.items():
        if value is None:
            result.pop(name, None)
        elif isinstance(value, dict):
            member = result.get(name)
            result[name] = merged(member if isinstance(member, dict) else {}, value)
        else:
            result[name] = value
    return result


def _unvalidated_object(request: Request, old: Json | None) -> Json | None:
    """`requested_object` for the traces of release 0.6.0, whose times a real server rejects."""
    body: Json = json.loads(request.body or b"{}")
    metadata = body.get("metadata") or {}
    if request.method == "PUT" and metadata.get("name") != request.name:
        raise ApiError(400, "BadRequest")
    if request.method == "POST":
        if metadata.get("resourceVersion"):
            raise ApiError(500, "InternalError")
        if old:
            raise ApiError(409, "AlreadyExists")
        return merged({}, body)
    # Unlike a ConfigMap, a Lease is created by an update, and is never replaced unconditionally.
    replaces_lease = request.method == "PUT" and request.kind == "Lease"
    if old is None:
        if not replaces_lease:
            raise ApiError(404, "NotFound")
        if metadata.get("uid"):
            raise ApiError(409, "Conflict")
        return merged({}, body)
    conditions = body.get("preconditions") or metadata
    for field in ("uid", "resourceVersion"):
        if conditions.get(field) and conditions[field] != old["metadata"][field]:
            raise ApiError(409, "Conflict")
    if replaces_lease and not metadata.get("resourceVersion"):
        raise ApiError(422, "Invalid")
    if request.method == "DELETE":
        return None
    return merged({} if request.method == "PUT" else old, body)
