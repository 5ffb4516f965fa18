"""A report says what it does not cover."""

import pytest

from tests.support.systems import write

ETCD = "services:\n  etcd:\n    image: quay.io/coreos/etcd:v3.5.9\n  other:\n"


@pytest.mark.parametrize(
    ("service", "advice"),
    [
        ("image: ghcr.io/zalando/spilo-16:3.2-p2", "splitbrain check patroni --config -"),
        (
            "image: a\n    command: --leader-elect-lease-duration=9s --leader-elect-retry-period 1m",
            "check kubernetes-lease --set LeaseDuration=9 --set RetryPeriod=SECONDS",
        ),
    ],
)
def test_a_model_without_a_reader_is_named(tmp_path, command, service, advice):
    assert command("audit", write(tmp_path, {"compose.yml": f"{ETCD}    {service}\n"})) == 0
    assert command.out.count(advice) == 1


@pytest.mark.release
@pytest.mark.parametrize("gate", ["started", "rejoined"])
def test_a_rollout_that_does_not_wait_has_a_remark(tmp_path, command, gate):
    members = "".join(f"{n * 8}, started, e{n}, http://e{n}:2380, , false\n" for n in "12")
    path = write(tmp_path, {"out.txt": members}) / "out.txt"
    assert command("audit", path, "--set", f"gate={gate}", "--jobs", 1) == 0
    assert ("not covered: rolling-restart" in command.out) == (gate == "started")
