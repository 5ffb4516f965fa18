"""The Kubernetes store answers as a real kube-apiserver does."""

import json
import shutil
import socket
import ssl
import subprocess
import time
from contextlib import ExitStack, closing, suppress
from http.client import HTTPSConnection
from secrets import token_hex
from types import SimpleNamespace

import pytest

from splitbrain.locks.runtime.calls import UnsupportedError
from splitbrain.stores import Kubernetes
from tests.locks import kubernetes_cases as cases
from tests.locks.kubernetes_cases import CASES, LEASES, MAPS, TIME, Case, outcome

STORE = Kubernetes()


class Simulated:
    """One connection to the store."""

    def __init__(self, rules=2):
        self.session = STORE.session(SimpleNamespace(rules=rules), "api")
        self.data = STORE.initial

    def __call__(self, method, path, body, media):
        message = (
            f"{method} {path} HTTP/1.1\r\nContent-Type: application/{media}\r\n"
            f"Content-Length: {len(body)}\r\n\r\n{body}"
        ).encode()
        assert self.session.feed(message[:-1]) == []
        (self.request,) = self.session.feed(message[-1:])
        self.data, self.reply, _ = STORE.serve(self.data, self.request, 0)
        head, _, text = self.reply.partition(b"\r\n\r\n")
        return int(head.split()[1]), json.loads(text)


def test_each_request_gets_its_status_and_a_failure_changes_nothing():
    for case in CASES:
        code, _, job = outcome(case, Simulated())
        assert code == case.code, case
        assert code < 400 or not job["is_written"], case


def test_the_server_drops_unknown_fields_and_converts_times_to_utc():
    case = cases.spec(201, holder_identity="a", renewTime=f"{TIME}.000000-02:00")
    assert outcome(case, Simulated())[1]["spec"] == {"renewTime": "2030-01-01T02:00:00.000000Z"}
    for field, is_written in (("holder_identity", False), ("holderIdentity", True)):
        for case in cases.patches(200, spec={field: "b"}):
            assert outcome(case, Simulated())[2]["is_written"] == is_written


def sent(*requests, rules=2):
    server = Simulated(rules)
    for case in requests:
        body = case.body if isinstance(case.body, str) else json.dumps(case.body or {})
        assert server(case.method, case.path, body, case.media)[0] == case.code, case
    return server


@pytest.mark.parametrize(
    "case",
    [
        Case(0, "GET", LEASES),
        Case(0, "GET", f"{LEASES}/job?watch=true"),
        Case(0, "GET", "/api/v1/namespaces/default/pods/job"),
        Case(0, "POST", LEASES, "{"),
        Case(0, "POST", LEASES, {"metadata": None}),
        Case(0, "POST", LEASES, media="json\r\nTransfer-Encoding: chunked"),
        Case(0, "PATCH", f"{LEASES}/job", [{}], "json-patch+json"),
        Case(0, "PATCH", f"{LEASES}/job", {}, "apply-patch+yaml"),
        cases.create(0, f"{LEASES}/new"),
        cases.create(0, finalizers=["a.io/b"]),
        cases.create(0, MAPS, {"binaryData": {"a": "b"}}),
        cases.spec(0, renewTime="0001-01-01T00:00:00.000000Z"),
        cases.spec(0, preferredHolder="a"),
        cases.patches(0, spec={"$patch": "replace"})[1],
        cases.patches(0, metadata={"ownerReferences": []})[1],
        cases.delete(0, dryRun=["All"]),
        cases.delete(0, propagationPolicy="Foreground"),
    ],
)
def test_what_is_not_simulated_is_refused(case):
    with pytest.raises(UnsupportedError, match="does not simulate"):
        sent(cases.create(201, name="job", ownerReferences=[cases.OWNER]), case)


def test_only_the_metadata_of_an_immutable_config_map_can_change():
    sent(
        cases.create(201, MAPS, {"immutable": True}, name="job"),
        *cases.patches(422, MAPS, data={"holder": "a"}),
        *cases.patches(200, MAPS, metadata={"labels": {"a": "b"}}),
    )


def test_a_rejection_names_its_cause():
    reply = sent(cases.spec(400, renewTime=f"{TIME}Z")).reply
    assert STORE.is_rejection(reply)
    assert STORE.reply_text(reply).startswith("400 BadRequest: renewTime must be an RFC 3339 time")
    reply = sent(cases.create(201), cases.create(409)).reply
    assert STORE.reply_text(reply) == "409 AlreadyExists"
    assert not STORE.is_rejection(reply)
    assert not STORE.is_rejection(STORE.outage_replies[0])


def test_the_holder_and_its_lease_are_read_from_both_kinds():
    record = {"holderIdentity": "a", "leaseDurationSeconds": 4}
    annotated = cases.create(201, MAPS, annotations={"leader": json.dumps(record)})
    for case in (cases.spec(201, **record), annotated):
        server = sent(case)
        assert STORE.lease_ms(STORE.initial, server.data, 0) == 4000
        assert STORE.data_text(server.data) == "new held by a"
    server = sent(cases.create(201))
    assert STORE.lease_ms(STORE.initial, server.data, 0) is None
    assert STORE.request_text(server.request) == "POST Lease new"
    assert STORE.reply_text(server.reply) == "version 1"


def test_an_old_trace_has_conflicts_but_no_validation():
    sent(
        cases.spec(201, renewTime=TIME),
        cases.create(409),
        cases.create(500, resourceVersion="1"),
        cases.delete(404),
        cases.replace(409, uid="7"),
        cases.replace(201),
        cases.replace(422),
        cases.replace(409, resourceVersion="1"),
        cases.replace(200, resourceVersion="2"),
        cases.delete(200),
        rules=1,
    )


def free_ports(count):
    with ExitStack() as stack:
        bound = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(count)]
        return [each.getsockname()[1] for each in bound]


@pytest.fixture
def real(tmp_path):
    for name in ("kube-apiserver", "etcd", "openssl"):
        if not shutil.which(name):
            pytest.skip(f"{name} is not installed")
    port, client_port, peer_port = free_ports(3)
    token = token_hex()
    (tmp_path / "tokens").write_text(f"{token},test,1\n", encoding="utf-8")
    subprocess.run(["openssl", "genrsa", "-out", "key", "2048"], cwd=tmp_path, check=True)
    etcd = f"http://127.0.0.1:{client_port}"
    peer = f"http://127.0.0.1:{peer_port}"
    commands = [
        f"""etcd --listen-client-urls {etcd} --advertise-client-urls {etcd} --listen-peer-urls {peer}
        --initial-advertise-peer-urls {peer} --initial-cluster default={peer}""",
        f"""kube-apiserver --etcd-servers {etcd} --bind-address 127.0.0.1 --secure-port {port}
        --advertise-address 127.0.0.1 --endpoint-reconciler-type none --cert-dir .
        --token-auth-file tokens --service-account-issuer test --service-account-key-file key
        --service-account-signing-key-file key""",
    ]

    def send(method, path, body, media):
        context = ssl.create_default_context(cafile=tmp_path / "apiserver.crt")
        headers = {"Authorization": f"Bearer {token}", "Content-Type": f"application/{media}"}
        with closing(HTTPSConnection("127.0.0.1", port, context=context)) as connection:
            connection.request(method, path, body, headers)
            response = connection.getresponse()
            return response.status, json.load(response)

    with ExitStack() as stack:
        servers = []
        for command in commands:
            servers.append(stack.enter_context(subprocess.Popen(command.split(), cwd=tmp_path)))
            stack.callback(servers[-1].kill)
        while True:
            assert all(server.poll() is None for server in servers)
            with suppress(OSError):
                if send("GET", "/api/v1/namespaces/default", "", "json")[0] == 200:
                    break
            time.sleep(0.2)
        yield send


@pytest.mark.release
def test_a_real_server_gives_the_same_replies_and_objects(real):
    for case in CASES:
        assert outcome(case, Simulated()) == outcome(case, real), case
