"""Every output has the findings, leaks no secret, and leaves the user's files alone."""

from pathlib import Path

import pytest

from tests.support.systems import write

UNSAFE = "members: [a, b, c]\nsync: no\n"
FORMATS = ("text", "json", "junit", "sarif", "markdown")


@pytest.mark.release
@pytest.mark.parametrize("form", FORMATS)
def test_each_format_has_rule_ids_fixes_and_unread_files(form, project, command):
    write(project, {"a/ledger.yml": UNSAFE, "b/ledger.yml": ""})
    Path("b/ledger.yml").write_bytes(UNSAFE.encode("utf-16"))
    assert command("audit", ".", "--jobs", 1, "--format", form) == 12
    for text in ("ledger/no-fsync", "set sync to true", "b/ledger.yml", "input/invalid"):
        assert text in command.out


@pytest.mark.parametrize(
    "text",
    [
        "password: Tr0ub4dor\nsync: ${password}\n",
        "sync: http://admin:p@Tr0ub4dor@host/\n",
        "{members: [a, b, c], sync: no, password: Tr0ub4dor}\n",
        UNSAFE.rstrip() + " # log in with Tr0ub4dor\n",
    ],
)
def test_no_output_has_a_password(text, project, command):
    write(project, {"ledger.yml": text})
    assert command("audit", ".", "--jobs", 1, "--verbose", "--out", "out") in (10, 12)
    outputs = [command.out, command.err, *(file.read_text() for file in Path("out").iterdir())]
    assert command("check", "ledger", "--config", ".", "--workers", 1) in (10, 12)
    assert "Tr0ub4dor" not in "".join([*outputs, command.out, command.err])


@pytest.mark.release
def test_out_removes_only_its_own_files(audit, project):
    write(project, {"out/ledger.svg": "mine", "out/index.html": "mine"})
    assert audit(UNSAFE, "--out", "out")["picture"] == "out/ledger-2.svg"
    assert audit(UNSAFE, "--out", "out")["picture"] == "out/ledger-2.svg"
    Path("out/ledger-2.trace").write_text("mine")
    assert audit("members: [a]\n", "--out", "out")["picture"] is None
    assert not Path("out/ledger-2.svg").exists()
    for name in ("ledger.svg", "index.html", "ledger-2.trace"):
        assert Path("out", name).read_text() == "mine"


@pytest.mark.release
def test_written_traces_replay(audit, command):
    audit(UNSAFE, "--out", "out")
    assert command("replay", "out/ledger.trace") == 0


@pytest.mark.release
def test_a_baseline_with_rules_does_not_accept_a_new_error(audit):
    entry = 'file = "ledger.yml"\ncluster = ""\nverdict = "violated"\nreason = "scratch"\n'
    Path("baseline.toml").write_text(f'[[accepted]]\n{entry}rules = ["ledger/no-fsync"]\n')
    assert audit(UNSAFE, "--baseline", "baseline.toml")["exit"] == 0
    assert audit(UNSAFE + "fencing: no\n", "--baseline", "baseline.toml")["exit"] == 12
