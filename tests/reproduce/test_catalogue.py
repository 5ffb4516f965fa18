"""Every catalogue row that records a server reproduces, and its control does not."""

import pytest

from splitbrain.cli.bugs import catalogues
from splitbrain.reproduce.jobs import control_of, prepare
from tests.reproduce.samples import bug
from tests.support.servers import require

ROWS = [rows.full_name(row) for rows in catalogues(None) for row in rows.bugs if row.reproduced_on]


@pytest.mark.sampled(0, extended=6, rest="release")
@pytest.mark.parametrize("model", sorted({name.partition("/")[0] for name in ROWS}))
def test_rows_and_controls_can_be_staged(model):
    for example, row in (bug(name) for name in ROWS if name.startswith(f"{model}/")):
        assert prepare(example, *control_of(example, row)).control, row.name


def test_the_list_marks_the_bugs_that_reproduce(command):
    assert command("bugs", "--model", "redis-sentinel") == 0
    marked = {line.split()[0] for line in command.out.splitlines() if "· reproduces" in line}
    assert marked and marked == {name for name in ROWS if name.startswith("redis-sentinel/")}


def test_bugs_show_names_the_server(command):
    assert command("bugs", "show", "no-raft") == 0
    assert "Redis 7.0.15" in command.out
    assert "splitbrain reproduce redis-sentinel/no-raft" in command.out


@pytest.mark.slow
@pytest.mark.parametrize(
    ("options", "code"), [((), 12), (("--control",), 0)], ids=["bug", "control"]
)
@pytest.mark.parametrize("name", ROWS)
def test_on_real_servers(name, options, code, command):
    require(name.partition("/")[0])
    assert command("reproduce", name, *options) == code, command.out + command.err
