"""The events other than messages that `upon` accepts: faults, and the reports of the environment."""

import attrs

from splitbrain.spec.values import Id


@attrs.frozen
class Suspect:
    """The failure detector suspects a peer. The handler takes `(self, s, peer)`.

    Attributes:
        peer: The suspected process.
    """

    peer: Id


@attrs.frozen
class Trust:
    """The failure detector trusts a peer. The handler takes `(self, s, peer)`.

    Attributes:
        peer: The trusted process.
    """

    peer: Id


@attrs.frozen
class Restart:
    """The process restarts after a crash, with its `durable` fields. The handler takes `(self, s)`."""


@attrs.frozen
class Expire:
    """The session of a process with a `shared` component expires.

    The handler takes `(self, s, peer)`, where `s` is the state of the component. The event can
    occur whenever the process is down, paused or partitioned from the component. For a healthy
    process it spends `Budget.expiries`.

    Attributes:
        peer: The process whose session expires.
    """

    peer: Id


@attrs.frozen
class Drift:
    """A clock drifts, which spends `Budget.drifts`.

    The handler takes `(self, s)`, where `s` is the state of a `shared` component.
    """


@attrs.frozen
class DiskLost:
    """The disk of a process is lost while it is down. The handler takes `(self, s)`.

    Without a handler, the process restarts in the state that `Protocol.boot` returns.
    """


@attrs.frozen
class DiskDamaged:
    """The disk of a process is corrupted while it is down.

    The handler takes `(self, s)` and defines the damage, such as a torn last record, silent
    corruption or a detectable error.
    """


@attrs.frozen
class DiskFailed:
    """The disk writes of a process fail until it crashes. The handler takes `(self, s)`.

    Without a handler, the process stops at once. With one it continues, and a crash restores the
    disk contents from before the failure.
    """


@attrs.frozen
class Terminate:
    """A rollout asks the process to stop, as SIGTERM or a preStop hook does.

    The handler takes `(self, s)`. The process then keeps running, and stops at any later time.
    Without a handler it stops at once.
    """


@attrs.frozen
class ReadinessProbe:
    """A rollout with `gate="rejoined"` tests whether the restarted process has rejoined.

    The handler takes `(self, s)`. It returns `Outcome(s)` if the process has rejoined, and `()` if
    not.
    """
