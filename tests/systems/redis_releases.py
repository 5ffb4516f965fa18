"""A Sentinel deployment whose instances can run different releases."""

NEWER = "version/master-newer-than-replica"


def findings_of(rows, rule):
    return [d for row in rows for c in row.checks for d in c.spec.diagnostics if d.rule == rule]


def redis(master="redis:7.2", replica="redis:7.2", host="10.0.0.1", mount="./s:/s", own="./r:/r"):
    compose = f"""\
services:
  a: {{image: "{master}", command: redis-server /m/redis.conf, volumes: ["./m:/m"],
      networks: {{default: {{ipv4_address: 10.0.0.1}}}}}}
  b: {{image: "{replica}", command: redis-server /r/redis.conf, volumes: ["{own}"]}}
"""
    files = {
        "compose.yml": compose,
        "m/redis.conf": "port 6379\n",
        "r/redis.conf": f"replicaof {host} 6379\n",
    }
    if mount:
        files["compose.yml"] += (
            f'  s: {{image: redis, command: redis-sentinel /s/s.conf, volumes: ["{mount}"]}}\n'
        )
        files["s/s.conf"] = f"sentinel resolve-hostnames yes\nsentinel monitor m {host} 6379 1\n"
    return files
