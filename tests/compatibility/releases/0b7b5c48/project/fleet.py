"""A deployment format in a plug-in."""

from splitbrain.configuration.container import Deployment
from splitbrain.configuration.discovery.registry import installed_platforms
from splitbrain.configuration.discovery.search import PlatformSpec
from splitbrain.configuration.settings import Setting, Workload
from splitbrain.configuration.sources import Source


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
