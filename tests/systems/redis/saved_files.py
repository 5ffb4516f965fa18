"""A Compose project of a master, a replica and a sentinel, each with its own settings file."""

from tests.systems.redis.services import compose

FOLLOW = "replicaof 10.0.0.1 6379"
MONITOR = "sentinel monitor m 10.0.0.1 6379 1"
FILES = {
    "a/redis.conf": "appendonly yes\n",
    "b/redis.conf": f"{FOLLOW}\n",
    "s/redis.conf": f"{MONITOR}\n",
}
SERVER = "redis-server /data/redis.conf"
SENTINEL = "redis-sentinel /data/redis.conf"
COPY = "cp /seed/redis.conf /data/redis.conf"
COPY_ONCE = f"[ -f /data/redis.conf ] || {COPY}"


def project(**changes):
    services = {
        "a": {"command": SERVER, "networks": {"default": {"ipv4_address": "10.0.0.1"}}},
        "b": {"command": SERVER},
        "s": {"command": SENTINEL},
    }
    for name, service in services.items():
        service.update({"volumes": [f"./{name}:/data"], **changes.get(name, {})})
    files = compose(**services)
    return files | {
        path: text
        for path, text in FILES.items()
        if f"./{path[0]}:" in files["compose.yml"] or path in files["compose.yml"]
    }


def scripted(name, script, data="state:/data"):
    command = ["sh", "-c", script.replace("$", "$$")]
    return {name: {"command": command, "volumes": [f"./{name}:/seed:ro", data]}}
