"""A service instance that uses Eureka's REST API. The driver runs this file on the instance's host.

It imports only the standard library, so that it starts quickly.
"""

import json
import random
import sys
from contextlib import closing
from dataclasses import dataclass, field
from http import HTTPStatus
from http.client import HTTPConnection, HTTPException
from time import monotonic, sleep, time

APPLICATION = "/eureka/apps/SERVICE"
#: The mean time after which SessionedEurekaHttpClient chooses a server afresh.
SESSION_SECONDS = 20 * 60
_HEADERS = {"Content-Type": "application/json", "Accept": "application/json"}


def call(server: str, method: str, path: str, body: str | None = None) -> tuple[int, bytes]:
    """Return the status and body of a response. The status is 0 if there is none."""
    try:
        with closing(HTTPConnection(server, timeout=4)) as connection:
            connection.request(method, path, body, _HEADERS)
            response = connection.getresponse()
            return response.status, response.read()
    except OSError, HTTPException:
        return 0, b""


def _now_ms() -> int:
    return int(1000 * time())


@dataclass
class Lease:
    """One version of an instance's data. Requests return their HTTP status; times are in seconds."""

    name: str
    version: int
    interval: int
    duration: int
    #: The lastDirtyTimestamp of its last registration.
    timestamp_ms: int = field(default_factory=_now_ms)

    @property
    def key(self) -> str:
        """The value in the instance's metadata that identifies this version."""
        return f"{self.name} (version {self.version})"

    def register(self, server: str) -> int:
        """Submit the data with a new timestamp."""
        self.timestamp_ms = max(_now_ms(), self.timestamp_ms + 1)
        info = {
            "app": "SERVICE",
            **dict.fromkeys(("instanceId", "hostName", "ipAddr"), self.name),
            "status": "UP",
            "lastDirtyTimestamp": self.timestamp_ms,
            "metadata": {"key": self.key},
            "leaseInfo": {"renewalIntervalInSecs": self.interval, "durationInSecs": self.duration},
            "dataCenterInfo": {"@class": "com.netflix.appinfo.MyDataCenterInfo", "name": "MyOwn"},
        }
        return call(server, "POST", APPLICATION, json.dumps({"instance": info}))[0]

    def renew(self, server: str) -> int:
        """Send a heartbeat. After a 404, register again, as DiscoveryClient does."""
        query = f"status=UP&lastDirtyTimestamp={self.timestamp_ms}"
        status, _ = call(server, "PUT", f"{APPLICATION}/{self.name}?{query}")
        return self.register(server) if status == HTTPStatus.NOT_FOUND else status

    def cancel(self, server: str) -> int:
        """End the lease."""
        return call(server, "DELETE", f"{APPLICATION}/{self.name}")[0]


def keep_renewing(lease: Lease, servers: list[str]) -> None:
    """Renew at one server until it fails, and then at the next. Each session has its own order."""
    started = monotonic()
    while True:
        session_end = monotonic() + SESSION_SECONDS * random.uniform(0.5, 1.5)
        while monotonic() < session_end:
            if lease.renew(servers[0]) in (HTTPStatus.OK, HTTPStatus.NO_CONTENT):
                sleep((started - monotonic()) % lease.interval)
            else:
                sys.stderr.write(f"{servers[0]} does not answer\n")
                servers = [*servers[1:], servers[0]]
                sleep(0.2)
        servers = random.sample(servers, len(servers))


if __name__ == "__main__":
    keep_renewing(Lease(*json.loads(sys.argv[1])), sys.argv[2:])
