"""Lease settings with which Eureka evicts running instances, or never evicts failed ones."""

from collections.abc import Iterator, Sequence

from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.rules.assumptions import (
    LOSES_DATA,
    NOT_A_QUESTION,
)
from splitbrain.configuration.rules.inputs import (
    known_text,
)
from splitbrain.configuration.rules.pitfalls import HARMFUL, amount
from splitbrain.configuration.rules.runner import rule
from splitbrain.systems.eureka.servers import EurekaServer
from splitbrain.systems.eureka.settings import PRESERVATION

_RENEWAL = "eureka.instance.lease-renewal-interval-in-seconds"
_EXPIRY = "eureka.instance.lease-expiration-duration-in-seconds"
_EXPECTED = "eureka.server.expected-client-renewal-interval-seconds"
_THRESHOLD = "eureka.server.renewal-percent-threshold"
_NEVER = "so self-preservation stays on and failed instances are never evicted"


def warnings(servers: Sequence[EurekaServer]) -> Iterator[Diagnostic]:
    """Compare each server's own lease with what the servers expect."""
    for server in servers:
        yield from _lease_expires_before_renewal(server)
        if server.text(PRESERVATION) != "false":
            yield from _renewals_are_rarer_than_expected(server)
            yield from _threshold_is_never_reached(server)


def _seconds(server: EurekaServer, name: str, default: int) -> int:
    setting = server.find(name)
    return amount(known_text(setting)) if setting else default


@rule(LOSES_DATA)
def _lease_expires_before_renewal(server: EurekaServer) -> Iterator[Diagnostic]:
    """A running instance is evicted between two heartbeats."""
    renewal = _seconds(server, _RENEWAL, 30)
    expiry = _seconds(server, _EXPIRY, 90)
    line = server.find(_EXPIRY) or server.find(_RENEWAL)
    if line and 0 < expiry <= renewal:
        message = f"a lease lasts {expiry} s but is renewed every {renewal} s, so it can expire"
        yield Diagnostic(
            HARMFUL, "warning", line.place, message, f"Raise {_EXPIRY}.", denies=LOSES_DATA
        )


@rule(NOT_A_QUESTION)
def _renewals_are_rarer_than_expected(server: EurekaServer) -> Iterator[Diagnostic]:
    """The server takes the normal rate of heartbeats for a partition, and evicts nothing."""
    renewal = _seconds(server, _RENEWAL, 30)
    expected = _seconds(server, _EXPECTED, 30)
    line = server.find(_RENEWAL) or server.find(_EXPECTED)
    if line and 0 < expected < renewal:
        message = f"leases are renewed every {renewal} s but expected every {expected} s, {_NEVER}"
        fix = f"Set {_EXPECTED} to match."
        yield Diagnostic(HARMFUL, "warning", line.place, message, fix, denies=NOT_A_QUESTION)


@rule(NOT_A_QUESTION)
def _threshold_is_never_reached(server: EurekaServer) -> Iterator[Diagnostic]:
    """A percentage in place of a fraction keeps the server from evicting anything."""
    line = server.find(_THRESHOLD)
    if line and amount(known_text(line).partition(".")[0]):
        message = f"{_THRESHOLD} is a fraction, and {line.text} is never exceeded, {_NEVER}"
        yield Diagnostic(
            HARMFUL, "warning", line.place, message, "Use 0.85.", denies=NOT_A_QUESTION
        )
