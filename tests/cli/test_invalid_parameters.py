"""A value that a shipped model rejects is a usage error, not a fault of the model."""

import pytest

from splitbrain.cli.main import run


@pytest.mark.parametrize(
    ("model", "setting"),
    [
        ("zab", "groups=1:x"),
        ("zab", "groups=1:2"),
        ("zab", "weights=1=2"),
        ("zab", "myids=1,2"),
        ("zab", "first_leader=9"),
        ("eureka", "peers=9/9"),
    ],
)
def test_exit_code(model, setting, capsys):
    assert run(["check", model, "--set", setting]) == 2
    assert setting.partition("=")[0] in capsys.readouterr().err


def test_a_trace_with_an_unknown_role(tmp_path, capsys):
    trace = tmp_path / "x.trace"
    options = ["--set", "votes=off", "--crashes", "n1=1", "--out", str(trace)]
    assert run(["check", "bully", *options]) == 12
    trace.write_text(trace.read_text().replace("n1=1", "x=1"))
    assert run(["replay", str(trace)]) == 30
    assert "unknown role" in "".join(capsys.readouterr())
