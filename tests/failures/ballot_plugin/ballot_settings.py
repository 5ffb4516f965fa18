"""The settings of Ballot: `ballot.yml`."""

from splitbrain.configuration.conclusions import Configuration, Membership, Origin, Reader
from splitbrain.configuration.settings import boolean, items, merge, require_variables
from splitbrain.errors import ConfigurationError

NAMES = ("cluster", "members", "sync")


def configure(documents, given):
    """The parameters of the model, from the settings of a cluster's nodes."""
    settings = merge(documents, {"members": items, "sync": boolean})
    require_variables(settings.values())
    if "members" not in settings:
        raise ConfigurationError(f"{documents[0].file}: say in members who has a vote")
    members, sync = settings["members"], settings.get("sync")
    kept = sync is None or boolean(sync)
    origin = Origin("read", str(sync.place)) if sync else Origin("default", "sync is on")

    def explain(parameters, safe):
        return "" if safe else f"sync is {sync.text}: who restarts may vote twice. Set it to on."

    return Configuration(
        knobs={"nodes": len(items(members)), "durable_vote": kept},
        origins={"nodes": Origin("derived", f"members ({members.place})"), "durable_vote": origin},
        explain=explain,
        hosts=items(members),
        place=(sync or members).place,
    )


def membership(document):
    """Whom a node looks for, which tells files of one cluster from others."""
    members = document.settings.get("members")
    return Membership(peers=frozenset(items(members)) if members else frozenset())


READER = Reader(
    "Ballot", "ballot.yml", NAMES.__contains__, configure, "cluster", membership=membership
)
