"""The reason that a search reports for stopping."""

import pytest

from splitbrain.cli.options.search_options import SizeType
from splitbrain.semantics.stop_reason import StopReason


@pytest.mark.parametrize(
    ("reason", "text"),
    [
        (StopReason("time", 60), "time limit 60 s"),
        (StopReason("time", 0.05), "time limit 0.05 s"),
        (StopReason("time", 1234567), "time limit 1234567 s"),
        (StopReason("states", 1000), "state limit 1000"),
        (StopReason("depth", 0), "depth limit 0"),
        (StopReason("walks", 11, 10), "random walks are not exhaustive (11 walks of 10 steps)"),
        (StopReason("decided"), "all properties are decided"),
        (StopReason("interrupted"), "interrupted"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_each_reason_has_its_text(reason: StopReason, text: str) -> None:
    assert str(reason) == text


@pytest.mark.parametrize(
    ("given", "shown"),
    [("300M", "300 MB"), ("4G", "4 GB"), ("1.5G", "1.5 GB"), ("1000M", "1000 MB"), ("2T", "2 TB")],
)
def test_a_memory_limit_reads_as_the_option_takes_it(given: str, shown: str) -> None:
    assert (
        str(StopReason("memory", SizeType().convert(given, None, None))) == f"memory limit {shown}"
    )
