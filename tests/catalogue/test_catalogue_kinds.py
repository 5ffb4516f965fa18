"""Kinds of bugs, public references, and the catalogue's format version."""

import pytest

from tests.support.cli_samples import write_catalogue


def test_kind_is_optional_validated_and_shown(command, ring, tmp_path):
    write_catalogue(tmp_path)
    assert command.json("bugs", "--model", ring)["bugs"][0]["kind"] is None
    write_catalogue(tmp_path, ("title =", 'kind = "misconfiguration"\ntitle ='))
    assert command("bugs", "--model", ring) == 0 and "misconfiguration" in command.out
    write_catalogue(tmp_path, ("title =", 'kind = "reported"\ntitle ='))
    assert command("bugs", "--model", ring) == 30 and "reported-bug" in command.err


def test_a_bug_is_found_by_its_ticket(command):
    assert command("bugs", "show", "Netflix/eureka#802") == 0
    assert "Netflix/eureka#802" in command.out


def test_third_party_ids_are_always_printed(command, ring, tmp_path):
    write_catalogue(tmp_path, ("TICKET-17", "RAFT-5"))
    assert command("bugs", "--model", ring) == 0 and "RAFT-5" in command.out


@pytest.mark.parametrize(
    ("version", "code", "message"), [("1", 0, ""), ("2", 30, "upgrade"), ("true", 30, "integer")]
)
def test_version(version, code, message, command, ring, tmp_path):
    write_catalogue(tmp_path, ("[[scope]]", f"version = {version}\n[[scope]]"))
    assert command("bugs", "--model", ring) == code and message in command.err
