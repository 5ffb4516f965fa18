"""Finds a model's driver and its server, and rejects what they cannot stage."""

import os
import re
import shutil
import subprocess
from importlib import import_module
from importlib.util import find_spec
from typing import Any

from splitbrain.errors import UsageError
from splitbrain.loading.entry_points import entry_points
from splitbrain.loading.registry import Model
from splitbrain.reproduce.driver import Driver, Server
from splitbrain.reproduce.hosts import MAX_NODES, Hosts
from splitbrain.reproduce.sandbox import check_platform, search_path
from splitbrain.spec.protocol import Protocol


def _driver_module(model_module: str) -> str | None:
    package, _, name = model_module.rpartition(".")
    module = f"{package}.driver"
    return module if package and name == "model" and find_spec(module) else None


def driver_for(model: Model, protocol: Protocol) -> Driver[Any]:
    """Return the driver for these parameters. Raises UsageError."""
    module = _driver_module(model.protocol.__module__)
    if module is None:
        known = [name for name, entry in entry_points().items() if _driver_module(entry.module)]
        if model.name.partition(":")[0] in known:
            raise UsageError(
                f"{model.name} changes a rule of the server, which no setting can stage;"
                " use splitbrain replay to see the trace"
            )
        raise UsageError(f"{model.name} has no driver; these models have one: {', '.join(known)}")
    driver: Driver[Any] = import_module(module).DRIVER(protocol)
    for parameter in model.parameters():
        value = getattr(protocol, parameter.name)
        if parameter.name not in {"nodes", *driver.parameters} and value != parameter.default:
            raise UsageError(
                f"{parameter.name}={value} cannot be staged: the driver supports only"
                f" {parameter.default!r}"
            )
    if len(driver.nodes()) > MAX_NODES:
        raise UsageError(f"{len(driver.nodes())} servers are needed; the limit is {MAX_NODES}")
    return driver


def locate(server: Server) -> str:
    """Return the server's path. Raises UsageError if it, its client or the sandbox is unavailable."""
    check_platform()
    folders = search_path().split(os.pathsep)
    found = (shutil.which(name, path=folder) for name in server.programs for folder in folders)
    paths = [*filter(None, found)]
    if not paths:
        raise UsageError(f"{server.programs[0]} is not on PATH; install it: {server.install}")
    for client in server.clients:
        if not find_spec(client):
            raise UsageError(
                f"the Python module {client} is missing; install splitbrain's extra [reproduce]"
            )
    return next(filter(server.prefers, paths), paths[0])


def _version_output(program: str, server: Server) -> str:
    try:
        return subprocess.run(
            [program, *server.version_arguments],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            timeout=120,
            check=False,
        ).stdout.decode(errors="replace")
    except (OSError, subprocess.TimeoutExpired) as error:
        return str(error)


def attach(driver: Driver[Any], program: str) -> str:
    """In the sandbox: create the hosts and check the version. Returns the server's name and version."""
    server = driver.server
    driver.hosts = Hosts(driver.nodes(), server.loopback)
    output = driver.banner(program)
    if output is None:
        output = _version_output(program, server)
    match = re.search(server.version_pattern, output)
    if not match:
        raise UsageError(
            f"{program} reports no known version ({output.strip()[:200]!r});"
            f" install the server: {server.install}"
        )
    driver.program = program
    driver.version = tuple(map(int, re.findall(r"\d+", match["version"])))
    name = f"{server.name or match['name']} {match['version']}"
    if driver.version < server.oldest:
        oldest = ".".join(map(str, server.oldest))
        raise UsageError(f"{program} is {name}; put version {oldest} or later first on PATH")
    if problem := driver.version_objection():
        raise UsageError(f"{program} is {name}: {problem}")
    return name
