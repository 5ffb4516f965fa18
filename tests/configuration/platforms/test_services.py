"""Servers that a script starts through systemd or supervisord."""

import pytest

from tests.support.systems import audited, inventory, write

AGENT = "consul agent -server -data-dir=/d -bootstrap-expect"
UNIT = "/etc/systemd/system/consul.service"
PEERS = "ETCD_INITIAL_CLUSTER=a=http://a:1,b=http://b:1"


def put(path, text):
    return f"cat <<'EOF' | sudo tee {path}\n{text}\nEOF\n"


def service(path, lines):
    return put(path, f"[Service]\n{lines}")


SIZES = {
    "unit": (service(UNIT, f"ExecStart={AGENT} 3"), 3),
    "later edit": (service(UNIT, f"ExecStart={AGENT} 3") + f"sed -i s/3/5/ {UNIT}", 5),
    "drop-in": (
        service(f"{UNIT}.d/a.conf", "Environment=N=5")
        + service(UNIT, f"Environment=N=3\nExecStart={AGENT} $N"),
        5,
    ),
    "directory": (
        put("/etc/consul.d/a.hcl", "server = true\nbootstrap_expect = 3")
        + service(UNIT, f"ExecStart={AGENT} 5 -config-dir=/etc/consul.d"),
        5,
    ),
    "packaged unit": (
        put("/etc/default/etcd", "ETCD_NAME=a\nETCD_LISTEN_PEER_URLS=http://0.0.0.0:1")
        + service("/etc/systemd/system/etcd.service.d/a.conf", f"Environment={PEERS}"),
        2,
    ),
    "unpacked release": (
        "cd /etc; curl -o c.zip https://example.com/consul_${V}_linux_amd64.zip; unzip c.zip\n"
        + put("/etc/consul.d/a.hcl", "server = true")
        + service(UNIT, f"ExecStart={AGENT} 3 -config-dir=/etc/consul.d"),
        3,
    ),
    "supervisord": (
        put("/etc/supervisor/conf.d/a.conf", f"[program:a]\ncommand={AGENT} %(ENV_N)s")
        + put("/etc/supervisor/conf.d/0.conf", "[program:web]\ncommand=python app.py")
        + "N=3 supervisord -n",
        3,
    ),
}


@pytest.mark.parametrize(("script", "size"), SIZES.values(), ids=SIZES)
def test_size(tmp_path, script, size):
    (prepared,) = audited(write(tmp_path, {"install.sh": script}))
    assert prepared.checks[0].values["nodes"] == size
    assert len(prepared.target.cluster.nodes) == 1 and not inventory(tmp_path).found.problems


@pytest.mark.parametrize(
    "files",
    [
        {
            "a.sh": service(UNIT, f"ExecStart={AGENT} 3")
            + f"[ -f /x ] && echo Environment=A=1 >>{UNIT}"
        },
        {"a.service": f"[Service]\n{{% if a %}}\nExecStart={AGENT} 3\n{{% endif %}}\n"},
    ],
)
def test_a_conditional_line_gives_no_verdict(tmp_path, files):
    found = inventory(write(tmp_path, files)).found
    assert not found.nodes and "condition" in found.problems[0].message


def test_flags_after_the_end_of_a_command_are_an_error(tmp_path):
    unit = "[Service]\nExecStart=/bin/etcd \\\n\n--initial-cluster a=http://a:1,b=http://b:1\n"
    (problem,) = inventory(write(tmp_path, {"etcd.service": unit})).found.problems
    assert "systemd ignores" in problem.message and problem.location.line == 4


@pytest.mark.parametrize(
    ("command", "edits"),
    [(f"sudo sed -i s/3/1/ {UNIT}", True), ("systemctl daemon-reload", False)],
)
def test_notes_that_have_the_name_of_a_unit(tmp_path, command, edits):
    text = f"vi {UNIT}\n[Service]\nExecStart={AGENT} 3\n\n{command}\n"
    found = inventory(write(tmp_path, {"consul.service": text})).found
    assert [problem.location.line for problem in found.problems] == [5] * edits
    assert bool(found.nodes) is not edits
