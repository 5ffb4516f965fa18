"""Chromium's arguments for opening local files without any background traffic."""

OFFLINE = (
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-gpu",
    "--disable-quic",
    "--disable-sync",
    "--host-resolver-rules=MAP * ~NOTFOUND",
    "--no-first-run",
    "--no-proxy-server",
)
#: The same, for pages that a local server provides.
LOOPBACK_ONLY = tuple(arg.replace("~NOTFOUND", "~NOTFOUND, EXCLUDE 127.0.0.1") for arg in OFFLINE)
