"""The driver's instance behaves as Eureka's own client does, against the same scripted servers."""

import json
import socket
import subprocess
import sys
from contextlib import ExitStack
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from queue import Queue
from threading import Thread
from typing import NamedTuple
from urllib.parse import parse_qs, urlsplit

import pytest

from splitbrain.models.eureka.driver import EurekaDriver
from splitbrain.reproduce import jvm
from splitbrain.reproduce.servers import locate
from tests.support.servers import require

SESSION_SECONDS = 2
#: If each session chooses between two servers, so many calls go to one of them once in 10^9 runs.
MAX_CALLS = 120


class Call(NamedTuple):
    port: int
    status: int
    timestamp: int


class Registry(BaseHTTPRequestHandler):
    """Accepts every call, except that it answers its second heartbeat with 404."""

    def do_PUT(self):
        query = parse_qs(urlsplit(self.path).query)
        self.server.heartbeats += 1
        status = HTTPStatus.NOT_FOUND if self.server.heartbeats == 2 else HTTPStatus.OK
        self.respond(status, query["lastDirtyTimestamp"][0])

    def do_POST(self):
        instance = json.loads(self.read_body())["instance"]
        self.respond(HTTPStatus.NO_CONTENT, instance["lastDirtyTimestamp"])

    def read_body(self):
        if "Content-Length" in self.headers:
            return self.rfile.read(int(self.headers["Content-Length"]))
        body = b""
        while size := int(self.rfile.readline(), 16):
            body += self.rfile.read(size)
            self.rfile.readline()
        return body

    def respond(self, status, timestamp):
        self.server.calls.put(Call(self.server.server_port, status, int(timestamp)))
        self.send_response(status)
        self.send_header("Content-Length", "0")
        self.end_headers()


def real_client(endpoints, folder):
    """Return the command of a Eureka server, which contains the client that services use."""
    require("eureka")
    urls = ",".join(f"http://{endpoint}/eureka/" for endpoint in endpoints)
    settings = {
        "server.address": "127.0.0.1",
        "server.port": 0,
        "eureka.instance.hostname": "127.0.0.1",
        "eureka.instance.lease-renewal-interval-in-seconds": 1,
        "eureka.client.fetch-registry": False,
        "eureka.client.service-url.defaultZone": urls,
        "eureka.client.eureka-service-url-poll-interval-seconds": 1,
        "eureka.client.transport.sessioned-client-reconnect-interval-seconds": SESSION_SECONDS,
    }
    jvm.write_properties(folder / "application.properties", settings)
    (folder / "hosts").write_text(f"127.0.0.1 localhost {socket.gethostname()}\n", encoding="utf-8")
    return jvm.java(locate(EurekaDriver.server), "-Djdk.net.hosts.file=hosts", "EurekaServer")


def driver_instance(endpoints, folder):
    program = (
        "from splitbrain.models.eureka import instance\n"
        f"instance.SESSION_SECONDS = {SESSION_SECONDS}\n"
        f"instance.keep_renewing(instance.Lease('instance', 1, 1, 3), {endpoints})"
    )
    return [sys.executable, "-c", program]


@pytest.fixture(scope="module", params=[real_client, driver_instance])
def calls(request, tmp_path_factory):
    """The calls of a client to two healthy servers, until it has used both."""
    folder = tmp_path_factory.mktemp("client")
    received = Queue()
    endpoints = []
    with ExitStack() as stack:
        for _ in range(2):
            server = stack.enter_context(ThreadingHTTPServer(("127.0.0.1", 0), Registry))
            server.calls = received
            server.heartbeats = 0
            Thread(target=server.serve_forever).start()
            stack.callback(server.shutdown)
            endpoints.append(f"127.0.0.1:{server.server_port}")
        client = stack.enter_context(subprocess.Popen(request.param(endpoints, folder), cwd=folder))
        stack.callback(client.kill)
        found = [received.get(timeout=jvm.STARTUP) for _ in range(10)]
        while len(found) < MAX_CALLS and len({call.port for call in found}) == 1:
            found.append(received.get(timeout=jvm.STARTUP))
    return found


@pytest.mark.release
def test_a_404_advances_the_timestamp(calls):
    index = [call.status for call in calls].index(HTTPStatus.NOT_FOUND)
    rejected, registration, following = calls[index : index + 3]
    assert registration.status == HTTPStatus.NO_CONTENT
    assert rejected.timestamp < registration.timestamp <= following.timestamp


@pytest.mark.release
def test_a_new_session_can_leave_a_healthy_server(calls):
    assert len({call.port for call in calls}) == 2
