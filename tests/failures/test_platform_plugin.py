"""A package adds a deployment format and a system, without any edit of splitbrain."""

import json

import pytest

from splitbrain.configuration.container import Deployment
from splitbrain.configuration.discovery.registry import installed_platforms
from splitbrain.configuration.discovery.search import PlatformSpec
from splitbrain.configuration.settings import Setting, Workload
from splitbrain.configuration.sources import Source
from tests.support.systems import write


def read_fleets(sources, discovery):
    """Each line `HOST SETTING=VALUE ...` gives a host its ledger.yml."""
    texts = []
    for source in sources:
        for number, line in enumerate(source.text.splitlines()[1:], 2):
            host, *settings = line.split()
            place, text = source.place(number), "\n".join(settings).replace("=", ": ")
            one = Setting("hosts", "1", place)
            workload = Workload(place, "a fleet", host, replicas=one, scope=source.file)
            texts.append((Source(source.file, text, number, name="ledger.yml"), workload))
    return discovery.resolve(Deployment(texts=texts))


FLEET = PlatformSpec(lambda source: source.file.endswith(".fleet"), read_fleets, ("*.fleet",))


@pytest.fixture
def install(tmp_path, monkeypatch):
    def run(target):
        entry = f"[splitbrain.platforms]\nfleet = {target}\n"
        files = {"METADATA": "Name: fleet\nVersion: 1.0\n", "entry_points.txt": entry}
        monkeypatch.syspath_prepend(write(tmp_path / "fleet/fleet-1.0.dist-info", files).parent)
        installed_platforms.cache_clear()

    yield run
    installed_platforms.cache_clear()


@pytest.mark.release
def test_a_package_adds_a_platform_and_a_system(project, install, command):
    install(f"{__name__}:FLEET")
    hosts = "a members=a,b,c sync=no\nb members=a,b,c sync=no\nc members=a,b,c sync=no\n"
    write(project, {"site.fleet": f"run ledger\n{hosts}"})
    assert command("audit", ".", "--jobs", 1, "--format", "json") == 12
    (cluster,) = json.loads(command.out)["clusters"]
    assert (cluster["system"], cluster["nodes"], cluster["wrapping"]) == ("Ledger", "3", "a fleet")
    finding = cluster["findings"][0]
    assert (finding["rule"], finding["file"], finding["line"]) == (
        "ledger/no-fsync",
        "site.fleet",
        2,
    )


def test_a_broken_platform_is_named(project, install, command):
    install("absent_package:FLEET")
    assert command("audit", ".") == 75
    assert "the installed platform fleet (absent_package:FLEET) cannot be loaded" in command.err
