"""The tables of joint steps."""

from collections import defaultdict

from splitbrain.table.tabulate.handlers import HandlerTables


def test_the_search_beyond_the_bounds_reuses_the_effects_of_a_meeting(command, monkeypatch):
    numbers = defaultdict(set)
    fill_join = HandlerTables.fill_join

    def recording(tables, number, *participant):
        event = tables._joint[number]
        numbers[event.name, event.local].add(number)
        fill_join(tables, number, *participant)

    monkeypatch.setattr(HandlerTables, "fill_join", recording)
    options = ("--nodes", 2, "--set", "timestamps=1", "--engine", "table", "--no-cache")
    assert command("check", "eureka-cluster", *options) == 0
    assert {len(events) for events in numbers.values()} == {1}
