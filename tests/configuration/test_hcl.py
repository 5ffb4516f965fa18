"""HCL 1 and JSON. If Consul is installed, `consul validate` must agree on what is valid."""

import shutil
import subprocess

import pytest

from splitbrain.configuration.diagnostics import InputError, UnknownValueError
from splitbrain.configuration.formats.hcl import read_hcl
from splitbrain.configuration.sources import Source

QUORUM = {"autopilot.min_quorum": "3"}
VALID = [
    ("hcl", '"server" = true, ui = false,', {"server": "true", "ui": "false"}),
    ("hcl", "# a\n// b\n/* server = false\n*/ server = true # c", {"server": "true"}),
    ("hcl", "autopilot { min_quorum = 3 }", QUORUM),
    ("hcl", "autopilot = {\n\tmin_quorum = 0x3,\n}", QUORUM),
    ("hcl", "retry_max = 010", {"retry_max": "8"}),
    ("hcl", 'retry_join = [\n"a", # b\n"c#//",\n]', {"retry_join": ("a", "c#//")}),
    ("hcl", "pid_file = <<END\nserver = true\nEND\n", {"pid_file": "server = true\n"}),
    ("hcl", r'pid_file = "{{ attr \"a\" }}"', {"pid_file": '{{ attr "a" }}'}),
    ("hcl", 'pid_file = "${f("a")}"', {"pid_file": '${f("a")}'}),
    ("hcl", '{"autopilot": {"min_quorum": 3},}', QUORUM),
    ("hcl", "", {}),
    ("json", '{"autopilot": {"min_quorum": 3.0}}', QUORUM),
    ("json", '{"autopilot": [{"min_quorum": 3}], "server": null}', QUORUM),
    ("json", r'{"\u0075i": true}', {"ui": "true"}),
]
#: Each has its error in line 2.
INVALID = [
    ("hcl", "ui = true\nserver = yes"),
    ("hcl", "ui = true\nserver: true"),
    ("hcl", "ui = true\nnode_name = 'a'"),
    ("hcl", 'ui = true\nnode_name = "a\n'),
    ("hcl", 'ui = true\nretry_join = ["a" "b"]'),
    ("hcl", "autopilot {\nmin_quorum = 3"),
    ("hcl", "ui = true\n}"),
    ("json", '{\n"server": true,}'),
    ("json", '{"ui": true\n"server": true}'),
    ("json", '{\n// comment\n"server": true}'),
    ("json", "\nserver = true"),
    ("json", '{\n"pid_file": "\\q"}'),
]


@pytest.mark.parametrize(("format", "text", "expected"), VALID)
def test_valid_text(format, text, expected):
    assert {s.name: s.value for s in read_hcl(Source("f", text), format == "json")} == expected


@pytest.mark.parametrize(("format", "text"), [*INVALID, ("hcl", "\na = " + "[" * 99)])
def test_invalid_text_is_located(format, text):
    with pytest.raises(InputError, match="f:2: not valid"):
        read_hcl(Source("f", text), format == "json")


def test_unresolved_variable_affects_only_its_value():
    source = Source("f", '{"a": "${A}", "b": 1, "c": {{ c }}}', missing={1: ("A",)})
    assert [setting.missing for setting in read_hcl(source)] == [("A",), (), ("{{ c }}",)]


@pytest.mark.parametrize("line", ["{% if a %}", "${EXTRA}", "{{ extra }}", "%{ if a }"])
def test_template_that_may_add_settings_is_unknown(line):
    with pytest.raises(UnknownValueError, match="f:2"):
        read_hcl(Source("f", f"a = 1\n{line}\n"))


@pytest.mark.release
@pytest.mark.skipif(not shutil.which("consul"), reason="needs Consul")
@pytest.mark.parametrize("case", [*VALID, *INVALID])
def test_consul_agrees(case, tmp_path):
    (tmp_path / "a.hcl").write_text(f'data_dir = "{tmp_path}"\nbind_addr = "127.0.0.1"')
    (tmp_path / f"b.{case[0]}").write_text(case[1])
    result = subprocess.run(["consul", "validate", tmp_path], capture_output=True, check=False)
    assert (result.returncode == 0) == (case in VALID), result.stderr
