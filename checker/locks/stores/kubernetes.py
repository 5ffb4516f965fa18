"""The Kubernetes API for Leases and ConfigMaps."""

import json
import re
from collections.abc import Hashable
from contextlib import suppress
from datetime import UTC, datetime
from http import HTTPStatus
from typing import Any, NamedTuple
from urllib.parse import parse_qs, unquote, urlsplit
from uuid import UUID

from splitbrain.locks.extra import require
from splitbrain.locks.rules import STRICT_STORES
from splitbrain.locks.runtime.calls import Failure
from splitbrain.locks.runtime.process import Process
from splitbrain.locks.runtime.routes import host_of
from splitbrain.locks.stores.base import Served, Store, abbreviated
from splitbrain.locks.stores.kubernetes_requests import (
    STRATEGIC_PATCH,
    ApiError,
    Request,
    merged,
    requested_object,
)
from splitbrain.locks.stores.kubernetes_schema import Json, unsupported
from splitbrain.locks.units import UNIX_START_SECONDS, to_ms

_PATH = re.compile(r"/apis?/(.+)/namespaces/([^/]+)/(\w+)(?:/([^/]+))?")
_KINDS = {("coordination.k8s.io/v1", "leases"): "Lease", ("v1", "configmaps"): "ConfigMap"}
_PARAMETERS = {"pretty", "fieldManager", "fieldValidation", "timeout"}
_PATCH_TYPES = ("application/merge-patch+json", STRATEGIC_PATCH)
#: This server answers 500 only to a malformed request.
_REJECTIONS = (400, 422, 500)


class _Data(NamedTuple):
    #: The last resource version.
    revision: int = 0
    #: The path and JSON text of each object.
    objects: tuple[tuple[str, str], ...] = ()


def _response(code: int, body: Json) -> bytes:
    text = json.dumps(body)
    return (
        f"HTTP/1.1 {code} {HTTPStatus(code).phrase}\r\nContent-Type: application/json\r\n"
        f"Content-Length: {len(text)}\r\n\r\n{text}"
    ).encode()


def _status(code: int, reason: str, message: str = "") -> bytes:
    status = "Success" if code == HTTPStatus.OK else "Failure"
    body = {"kind": "Status", "apiVersion": "v1", "status": status, "reason": reason, "code": code}
    body["message"] = message
    return _response(code, {name: value for name, value in body.items() if value})


class Kubernetes(Store):
    """A simulated API server that creates, reads, replaces, patches and deletes Leases and
    ConfigMaps.

    `node.NAME(**settings)` replaces `load_config()`, and returns an `ApiClient`. The settings are
    attributes of its `Configuration`, such as `retries`.
    """

    initial = _Data()
    scheme = "http"
    client_packages = frozenset(["kubernetes", "kubernetes_asyncio"])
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

    def session(self, process: Process, name: str) -> _HttpSession:
        return _HttpSession(process.rules)

    def serve(self, data: _Data, request: Request, now_ms: int) -> Served:
        objects = dict(data.objects)
        path = f"{request.kind}/{request.namespace}/{request.name}"
        old = json.loads(objects[path]) if path in objects else None
        try:
            new = requested_object(request, old)
        except ApiError as error:
            return Served(data, _status(*error.args))
        revision = data.revision + 1
        if new is None:
            del objects[path]
            return Served(_Data(revision, tuple(objects.items())), _status(200, ""))
        new = merged(new, _server_fields(request, old, revision, now_ms))
        if new == old:
            return Served(data, _response(200, old))
        new["metadata"]["resourceVersion"] = str(revision)
        objects[path] = json.dumps(new, sort_keys=True)
        reply = _response(200 if old else 201, new)
        return Served(_Data(revision, tuple(sorted(objects.items()))), reply)

    def is_rejection(self, reply: bytes) -> bool:
        return int(reply.split(maxsplit=2)[1]) in _REJECTIONS

    def lease_ms(self, before: _Data, after: _Data, now_ms: int) -> int | None:
        for _, text in set(after.objects) - set(before.objects):
            with suppress(KeyError, TypeError, ValueError):
                return to_ms(float(_election_record(json.loads(text))["leaseDurationSeconds"]))
        return None

    def operation(self, request: Request) -> str:
        return f"{request.method} {request.kind} {request.name}"

    def request_text(self, request: Request) -> str:
        return self.operation(request)

    def reply_text(self, reply: bytes) -> str:
        body = json.loads(reply.partition(b"\r\n\r\n")[2])
        if body["kind"] != "Status":
            return _holder_text(body)
        text = f"{body['code']} {body.get('reason', '')}".strip()
        if self.is_rejection(reply) and "message" in body:
            return abbreviated(f"{text}: {body['message']}", 160)
        return text

    def data_text(self, data: _Data) -> str:
        objects = [json.loads(text) for _, text in data.objects]
        return ", ".join(f"{each['metadata']['name']} {_holder_text(each)}" for each in objects)


def _server_fields(request: Request, old: Json | None, revision: int, now_ms: int) -> Json:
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
    def __init__(self, rules: int) -> None:
        self._rules = rules
        self._buffer = b""

    def feed(self, data: bytes) -> list[Hashable]:
        self._buffer += data
        head, separator, rest = self._buffer.partition(b"\r\n\r\n")
        declared = re.search(rb"(?im)^content-length: *([0-9]+)", head)
        length = int(declared[1]) if declared else 0
        if not separator or len(rest) < length:
            return []
        self._buffer = rest[length:]
        return [_parsed(head.decode("latin-1"), rest[:length], self._rules)]


def _parsed(head: str, body: bytes, rules: int) -> Request:
    """Raises UnsupportedError unless the request is about one Lease or ConfigMap."""
    method, target, _ = head.split(" ", 2)
    url = urlsplit(target)
    path = _PATH.fullmatch(url.path)
    query = parse_qs(url.query)
    refusal = unsupported(f"{method} {target}")
    if not path or query.keys() - _PARAMETERS:
        raise refusal
    api_version, namespace, plural, name = map(unquote, path.groups(""))
    kind = _KINDS.get((api_version, plural))
    media_type = _media_type(method, head, rules)
    try:
        content = json.loads(body or b"{}")
    except ValueError:
        raise unsupported("a body that is not JSON") from None
    is_named_by_body = not name or not STRICT_STORES.is_in(rules)
    match method, content:
        case "POST", {"metadata": {"name": str(given)}} if is_named_by_body:
            name = given
        case "GET" | "PUT" | "PATCH" | "DELETE", dict():
            pass
        case _:
            raise refusal
    if not name or not kind:
        raise refusal
    is_strict = query.get("fieldValidation") == ["Strict"]
    return Request(method, api_version, kind, namespace, name, body, media_type, is_strict, rules)


def _media_type(method: str, head: str, rules: int) -> str:
    """The type of the body. Raises UnsupportedError."""
    if re.search(r"(?im)^transfer-encoding:", head):
        raise unsupported("a chunked body")
    declared = re.search(r"(?im)^content-type: *([^;\s]+)", head)
    media_type = declared[1] if declared else "application/json"
    accepted = _PATCH_TYPES if method == "PATCH" else ("application/json",)
    if (
        media_type not in accepted
        and method in ("POST", "PUT", "PATCH")
        and STRICT_STORES.is_in(rules)
    ):
        raise unsupported(f"{method} with a body of type {media_type}")
    return media_type
