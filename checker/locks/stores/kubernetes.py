"""The Kubernetes API for Leases and ConfigMaps."""

import json
import re
from collections.abc import Hashable
from contextlib import suppress
from datetime import UTC, datetime
from http import HTTPStatus
from typing import Any, NamedTuple
from urllib.parse import parse_qs, urlsplit
from uuid import UUID

from splitbrain.locks.extra import require
from splitbrain.locks.runtime.calls import Failure, UnsupportedError
from splitbrain.locks.runtime.process import Process
from splitbrain.locks.runtime.sockets import host_of
from splitbrain.locks.stores.base import Served, Store
from splitbrain.locks.units import UNIX_START_SECONDS, to_ms

_PATH = re.compile(r"/apis?/(.+)/namespaces/([^/]+)/(\w+)(?:/([^/]+))?")
_KINDS = {("coordination.k8s.io/v1", "leases"): "Lease", ("v1", "configmaps"): "ConfigMap"}
_IGNORED_PARAMETERS = {"pretty", "fieldManager", "fieldValidation", "timeout"}
Json = dict[str, Any]


class _Request(NamedTuple):
    method: str
    api_version: str
    kind: str
    namespace: str
    name: str
    body: bytes


class _Data(NamedTuple):
    #: The last resource version.
    revision: int = 0
    #: The path and JSON text of each object.
    objects: tuple[tuple[str, str], ...] = ()


class _ApiError(Exception):
    """A failure status. Its arguments are the code and the reason."""


def _response(code: int, body: Json) -> bytes:
    text = json.dumps(body)
    return (
        f"HTTP/1.1 {code} {HTTPStatus(code).phrase}\r\nContent-Type: application/json\r\n"
        f"Content-Length: {len(text)}\r\n\r\n{text}"
    ).encode()


def _status(code: int, reason: str) -> bytes:
    status = "Success" if code == HTTPStatus.OK else "Failure"
    body = {"kind": "Status", "apiVersion": "v1", "status": status, "reason": reason, "code": code}
    return _response(code, body)


class Kubernetes(Store):
    """A simulated API server that creates, reads, replaces, patches and deletes Leases and
    ConfigMaps.

    `node.NAME(**settings)` replaces `load_config()`, and returns an `ApiClient`. The settings are
    attributes of its `Configuration`, such as `retries`.
    """

    initial = _Data()
    scheme = "http"
    outage_replies = (_status(503, "ServiceUnavailable"), Failure.RESET)

    def client(self, process: Process, name: str, /, **settings: Any) -> Any:
        """An `ApiClient`. Like `load_config`, this also sets the contender's default configuration.

        settings: attributes of the `Configuration`, such as `retries`.
        """
        client = require("kubernetes.client", "kubernetes")
        configuration = client.Configuration(host=f"http://{host_of(name)}")
        configuration.proxy = None
        for setting, value in settings.items():
            if not hasattr(configuration, setting):
                raise TypeError(f"a Kubernetes Configuration has no {setting!r}")
            setattr(configuration, setting, value)
        process.override(client.Configuration, "_default", configuration)
        api_client = client.ApiClient(configuration)
        # Only recent releases cache a default client.
        if hasattr(client.ApiClient, "_default"):
            process.override(client.ApiClient, "_default", api_client)
        return api_client

    def session(self, process: Process, name: str) -> "_HttpSession":
        return _HttpSession()

    def serve(self, data: _Data, request: _Request, now_ms: int) -> Served:
        objects = dict(data.objects)
        path = f"{request.kind}/{request.namespace}/{request.name}"
        old = json.loads(objects[path]) if path in objects else None
        try:
            new = _requested_object(request, old)
        except _ApiError as error:
            return Served(data, _status(*error.args))
        revision = data.revision + 1
        if new is None:
            del objects[path]
            return Served(_Data(revision, tuple(objects.items())), _status(200, ""))
        new = _merged(new, _server_fields(request, old, revision, now_ms))
        if new == old:
            return Served(data, _response(200, old))
        new["metadata"]["resourceVersion"] = str(revision)
        objects[path] = json.dumps(new, sort_keys=True)
        reply = _response(200 if old else 201, new)
        return Served(_Data(revision, tuple(sorted(objects.items()))), reply)

    def lease_ms(self, before: _Data, after: _Data, now_ms: int) -> int | None:
        for _, text in set(after.objects) - set(before.objects):
            with suppress(KeyError, TypeError, ValueError):
                return to_ms(float(_election_record(json.loads(text))["leaseDurationSeconds"]))
        return None

    def operation(self, request: _Request) -> str:
        return f"{request.method} {request.kind} {request.name}"

    def request_text(self, request: _Request) -> str:
        return self.operation(request)

    def reply_text(self, reply: bytes) -> str:
        body = json.loads(reply.partition(b"\r\n\r\n")[2])
        if body["kind"] == "Status":
            return f"{body['code']} {body['reason']}".strip()
        return _holder_text(body)

    def data_text(self, data: _Data) -> str:
        objects = [json.loads(text) for _, text in data.objects]
        return ", ".join(f"{each['metadata']['name']} {_holder_text(each)}" for each in objects)


def _requested_object(request: _Request, old: Json | None) -> Json | None:
    """The object after a request, or None if it is deleted. Raises _ApiError."""
    body: Json = json.loads(request.body or b"{}")
    metadata = body.get("metadata") or {}
    if request.method == "PUT" and metadata.get("name") != request.name:
        raise _ApiError(400, "BadRequest")
    if request.method == "POST":
        if metadata.get("resourceVersion"):
            raise _ApiError(500, "InternalError")
        if old:
            raise _ApiError(409, "AlreadyExists")
        return _merged({}, body)
    # Unlike a ConfigMap, a Lease is created by an update, and is never replaced unconditionally.
    replaces_lease = request.method == "PUT" and request.kind == "Lease"
    if old is None:
        if not replaces_lease:
            raise _ApiError(404, "NotFound")
        if metadata.get("uid"):
            raise _ApiError(409, "Conflict")
        return _merged({}, body)
    conditions = body.get("preconditions") or metadata
    for field in ("uid", "resourceVersion"):
        if conditions.get(field) and conditions[field] != old["metadata"][field]:
            raise _ApiError(409, "Conflict")
    if replaces_lease and not metadata.get("resourceVersion"):
        raise _ApiError(422, "Invalid")
    if request.method == "DELETE":
        return None
    return _merged({} if request.method == "PUT" else old, body)


def _server_fields(request: _Request, old: Json | None, revision: int, now_ms: int) -> Json:
    created = datetime.fromtimestamp(UNIX_START_SECONDS + now_ms // 1000, UTC)
    metadata = {
        "namespace": request.namespace,
        "uid": str(UUID(int=revision)),
        "creationTimestamp": created.isoformat().replace("+00:00", "Z"),
        "resourceVersion": str(revision),
    }
    if old:
        metadata = {name: old["metadata"][name] for name in metadata}
    fields: Json = {"apiVersion": request.api_version, "kind": request.kind, "metadata": metadata}
    if request.kind == "Lease":
        fields["spec"] = {}
    return fields


def _merged(target: Json, patch: Json) -> Json:
    """Apply a JSON merge patch."""
    result = dict(target)
    for name, value in patch.items():
        if value is None:
            result.pop(name, None)
        elif isinstance(value, dict):
            result[name] = _merged(result.get(name, {}), value)
        else:
            result[name] = value
    return result


def _election_record(resource: Json) -> Json:
    """The spec of a Lease, or the annotation in which a ConfigMap has the same fields."""
    for text in resource["metadata"].get("annotations", {}).values():
        with suppress(TypeError, ValueError):
            record = json.loads(text)
            if isinstance(record, dict) and "holderIdentity" in record:
                return record
    return dict(resource.get("spec", {}))


def _holder_text(resource: Json) -> str:
    if holder := _election_record(resource).get("holderIdentity"):
        return f"held by {holder}"
    return f"version {resource['metadata']['resourceVersion']}"


class _HttpSession:
    def __init__(self) -> None:
        self._buffer = b""

    def feed(self, data: bytes) -> list[Hashable]:
        self._buffer += data
        head, separator, rest = self._buffer.partition(b"\r\n\r\n")
        declared = re.search(rb"(?im)^content-length: *([0-9]+)", head)
        length = int(declared[1]) if declared else 0
        if not separator or len(rest) < length:
            return []
        self._buffer = rest[length:]
        return [_parsed(head.decode("latin-1"), rest[:length])]


def _parsed(head: str, body: bytes) -> _Request:
    """Raises UnsupportedError unless the request is about one Lease or ConfigMap."""
    method, target, _ = head.split(" ", 2)
    url = urlsplit(target)
    path = _PATH.fullmatch(url.path)
    is_known = method in ("GET", "POST", "PUT", "DELETE") or "merge-patch+json" in head
    is_plain = parse_qs(url.query).keys() <= _IGNORED_PARAMETERS and body[:1] in b"{"
    if path and is_known and is_plain:
        api_version, namespace, plural, name = path.groups()
        if method == "POST":
            name = json.loads(body or b"{}").get("metadata", {}).get("name")
        if name and (api_version, plural) in _KINDS:
            return _Request(method, api_version, _KINDS[api_version, plural], namespace, name, body)
    raise UnsupportedError(
        f"sends {method} {target}, which the Kubernetes store does not simulate: it can create, read,"
        " replace, merge-patch and delete a named Lease or ConfigMap"
    )
