"""`check patroni --config`, and the command that `audit` prints for such a file."""

from pathlib import Path

import pytest

from splitbrain.errors import ConfigurationError
from tests.support.systems import configured, write

FILE = """\
scope: shop
name: shop-0 # etcd
bootstrap:
  dcs:
    ttl: 40
    maximum_lag_on_failover: 33554432
    master_start_timeout: 0
    synchronous_mode: on
  initdb: [{encoding: UTF8}, data-checksums]
postgresql:
  authentication: {superuser: {password: zebraquokka}}
  parameters: {ssl_passphrase: patroni}
"""
READ = {
    "ttl": 40,
    "maximum_lag_on_failover": 2**25,
    "primary_start_timeout": 0,
    "synchronous_mode": True,
}


@pytest.fixture(autouse=True)
def here(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def spec_of(*texts, **given):
    files = {f"{number}.yml": text for number, text in enumerate(texts)}
    write(Path(), files)
    (check,) = configured("patroni", *files, **given).checks
    return check.values, [choice.knob for choice in check.spec.unspecified]


def test_the_file_sets_the_parameters_and_an_option_overrides_it():
    assert spec_of(FILE) == (READ, ["watchdog_mode"])
    assert spec_of(FILE, ttl=60, watchdog_mode="off") == (
        READ | {"ttl": 60, "watchdog_mode": "off"},
        [],
    )


@pytest.mark.parametrize(
    ("mode", "value"), [("off", "off"), ("false", "off"), ("require", "required")]
)
def test_the_watchdog_is_read(mode, value):
    values, open = spec_of(f"{FILE}watchdog: {{mode: {mode}, safety_margin: -1}}\n")
    assert (values["watchdog_mode"], values["safety_margin"], open) == (value, -1, [])


def test_the_dynamic_configuration_replaces_the_bootstrap_section():
    assert spec_of(FILE, "loop_wait: 5\nttl: 25\n")[0] == {"loop_wait": 5, "ttl": 25}
    assert spec_of(f"{FILE}loop_wait: 5\n")[0] == READ


def test_each_name_is_a_node():
    assert spec_of(FILE, "scope: shop\nname: shop-1\npostgresql: {listen: a}\n")[0]["nodes"] == 2


@pytest.mark.parametrize(
    ("texts", "message"),
    [
        ([FILE.replace(": on", ": quorum")], "0.yml:8: quorum commit"),
        ([FILE.replace("40", "soon")], "0.yml:5: .* integer"),
        ([FILE.replace("40", "${TTL}")], "TTL"),
        ([FILE.replace("40", "10")], "replace the timeouts"),
        ([FILE.replace("synchronous_mode", "synchronus_mode")], "did you mean synchronous_mode"),
        ([FILE, FILE.replace("40", "50")], "disagree on ttl"),
    ],
)
def test_a_value_that_the_model_cannot_take_gives_no_verdict(texts, message):
    with pytest.raises(ConfigurationError, match=message):
        spec_of(*texts)


@pytest.mark.release
@pytest.mark.parametrize(
    ("extra", "code"),
    [
        pytest.param("", 0, marks=pytest.mark.ci),
        ("tags: {nofailover: false}", 0),
        ("tags: {nofailover: true}", 20),
    ],
)
def test_a_setting_that_is_not_modelled_prevents_holds(command, extra, code):
    write(Path(), {"a.yml": FILE + extra})
    options = ("--nodes", 2, "--crashes", 0, "--workers", 1)
    assert command("check", "patroni", "--config", "a.yml", *options) == code
    assert "zebraquokka" not in command.out + command.err


def test_an_audit_prints_the_command(command):
    write(
        Path(), {"db/node 1.yaml": FILE, "zoo.cfg": "clientPort=2181\ndataDir=/d\ntickTime=2000\n"}
    )
    for path, code in ((".", 0), ("db/node 1.yaml", 10)):
        assert command("audit", path) == code
        assert "splitbrain check patroni --config 'db/node 1.yaml'" in command.out
