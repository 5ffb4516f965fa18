"""The database clients that open their sockets in C, where no audit event shows them."""

import os
from os import putenv, unsetenv

from splitbrain.host.undo import on_exit

#: The entry points of those for which there is no store, by module.
NATIVE_CLIENTS = {
    "MySQLdb": ("connect", "Connect", "Connection"),
    "pyodbc": ("connect",),
    "pylibmc": ("Client",),
    "grpc": ("insecure_channel", "secure_channel"),
    "grpc.aio": ("insecure_channel", "secure_channel"),
}
#: With these, libpq fails before it opens a socket, because it cannot look up the service.
LIBPQ_BARRIER = {
    "PGSERVICE": "splitbrain allows only connect() of psycopg and psycopg2",
    "PGSERVICEFILE": os.path.join(os.devnull, "splitbrain allows no real connection"),
}


def bar_libpq() -> None:
    """Until the scope ends, libpq sees none of the user's variables, and cannot connect."""
    for name in os.environ:
        if name.startswith("PG"):
            on_exit(_restore, name)
            unsetenv(name)
    for name, value in LIBPQ_BARRIER.items():
        on_exit(_restore, name)
        putenv(name, value)


def _restore(name: str) -> None:
    # The code may have changed `os.environ` meanwhile.
    if name in os.environ:
        putenv(name, os.environ[name])
    else:
        unsetenv(name)
