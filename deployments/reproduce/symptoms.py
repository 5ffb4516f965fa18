"""Violations as a client observes them, by writes and reads alone."""

from collections.abc import Callable, Sequence
from itertools import combinations
from time import sleep

from attrs import evolve, frozen

from splitbrain.reproduce.client import Client
from splitbrain.reproduce.driver import BASE_KEY
from splitbrain.reproduce.waiting import within


@frozen
class Evidence:
    """An observation, which is true if it shows the violation."""

    observed: bool
    text: str

    def __bool__(self) -> bool:
        return self.observed


def lasting(client: Client, observe: Callable[[], Evidence]) -> Evidence:
    """Require the violation twice, with time for the servers to react in between."""
    seconds = client.driver.settle
    if found := within(seconds, observe):
        sleep(seconds)
        if found := within(2, observe):
            return evolve(found, text=f"{found.text}, still after {seconds:g} s")
    return found


def _accepting(writers: Sequence[str]) -> str:
    if len(writers) > 1:
        return f"{' and '.join(writers)} accept writes"
    return f"only {writers[0]} accepts writes" if writers else "no server accepts writes"


def _lost(client: Client, keys: Sequence[str]) -> Evidence:
    def observe() -> Evidence:
        writers = [*client.writers()]
        nodes = writers or client.leaders()
        found = {(node, key): client.driver.stores(node, key) for node in nodes for key in keys}
        for (node, key), stored in found.items():
            if stored is False and writers:
                return Evidence(True, f"{node} accepts writes and lacks the acknowledged key {key}")
        text = _accepting(writers)
        if nodes and not writers:
            text += f"; {' and '.join(nodes)} leads"
        if missing := [key for (_, key), stored in found.items() if stored is False]:
            text += f", without {', '.join(missing)}"
        elif found and all(found.values()):
            text += f", with {', '.join(keys)} intact"
        return Evidence(False, text)

    within(client.driver.patience, client.writers)
    return within(client.driver.settle / 2, observe)


def lost_write(client: Client) -> Evidence:
    """A server accepts writes, and lacks a key that was acknowledged."""
    return _lost(client, client.acknowledged[::-1])


def lost_data_set(client: Client) -> Evidence:
    """A server accepts writes, and lacks the key that was saved before the first step."""
    return _lost(client, [key for key in client.acknowledged if key == BASE_KEY])


def no_running_copy(client: Client) -> Evidence:
    """An acknowledged key is on no server that still runs."""

    def observe() -> Evidence:
        nodes = client.running()
        for key in reversed(client.acknowledged):
            if all(client.driver.stores(node, key) is False for node in nodes):
                return Evidence(True, f"no running server has the acknowledged key {key}")
        return Evidence(False, "every acknowledged key is on a running server")

    return lasting(client, observe)


def diverging_writes(client: Client) -> Evidence:
    """Two servers accept a write now, and neither has the other's."""
    keys = client.writers()
    stores = client.driver.stores
    for a, b in combinations(keys, 2):
        if stores(a, keys[b]) is False and stores(b, keys[a]) is False:
            return Evidence(True, f"{a} and {b} each accept writes that the other lacks")
    return Evidence(False, _accepting([*keys]))


def two_writers(client: Client) -> Evidence:
    """Two servers keep accepting writes that the other lacks."""
    return lasting(client, lambda: diverging_writes(client))


def no_writer(client: Client) -> Evidence:
    """There is no single server that accepts writes and to which all clients are sent."""
    driver = client.driver
    seen = []

    def available() -> bool:
        writers = [*client.writers()]
        seen.append(_accepting(writers))
        if len(writers) == 1:
            for node in client.running(driver.nodes()):
                if (target := driver.follows(node)) not in (None, *writers):
                    seen.append(f"{node} sends clients to {target}, but {_accepting(writers)}")
                    return False
        return len(writers) == 1

    sleep(driver.settle)  # A leader accepts writes until it notices the fault.
    if within(driver.patience, available):
        return Evidence(False, seen[-1])
    return Evidence(True, f"{seen[-1]}; no recovery within {driver.settle + driver.patience:g} s")


def not_rejoined(client: Client) -> Evidence:
    """Some server does not pass its readiness probe."""
    driver = client.driver
    absent: list[str] = []

    def complete() -> bool:
        absent[:] = (node for node in driver.nodes() if not driver.ready(node))
        return not absent

    seconds = driver.settle + driver.patience
    sleep(driver.settle)  # A removed server counts itself as a member until it learns otherwise.
    if within(driver.patience, complete):
        return Evidence(False, "every server has rejoined")
    return Evidence(True, f"no rejoin of {', '.join(absent)} within {seconds:g} s")


def stale_read(client: Client) -> Evidence:
    """A read of the trace missed a key that had been acknowledged."""
    for node, missed in client.reads:
        if missed:
            return Evidence(True, f"a read from {node} missed the acknowledged key {missed[-1]}")
    return Evidence(False, "every read failed or returned current data")
