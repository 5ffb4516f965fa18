"""The facts that a system declares about each of its servers. The rules in `rules` need
nothing else."""

from attrs import frozen

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Diagnostic, InputError, Place
from splitbrain.configuration.settings import Setting


@frozen
class Address:
    """A host in lower case and a port. Either is "" if it is unknown, or if any will do.

    setting: its name in messages. purpose: an address leads only to listeners of the same purpose.
    """

    host: str
    port: str
    place: Place
    setting: str
    purpose: str = ""


@frozen
class Directory:
    """Where a server keeps its data.

    image_volume: its image declares this path as a VOLUME, which hides any mount above it.
    exclusive: no two servers can use it.
    usual: where common images and tutorials keep this data, and so where a volume may be by mistake.
    unknown: why its path is not known. The rules about storage are then reported as not checked.
    """

    path: str
    setting: Setting | None = None
    image_volume: bool = False
    exclusive: bool = True
    usual: tuple[str, ...] = ()
    unknown: InputError | None = None


@frozen(eq=False)
class Facts:
    """One server. A value that the files do not determine is left out.

    listeners: where it accepts its peers. bound: the other addresses that it binds.
    advertised: where it tells its peers to reach it.
    peers: the other servers that it lists. seeds: one of them is enough to find the rest.
    remote: its settings show that its peers are on other machines.
    machine: the address of the machine on which it runs directly, if its settings show it.
    quorum_probes: matches the commands, paths and ports of probes that pass only with a quorum.
    refusals: why it does not start or accept writes. They apply to a single node too.
    group: the `CheckSpec.name` of the checks that it belongs to, if not to all.
    identity: its id, which shows that two settings files are not for the same server.
    essential: the searches depend on it. Otherwise its listeners only cause warnings.
    address_settings: the settings from which its addresses come. If one has an unset variable, the
        rules about the network are reported as not checked.
    """

    node: Node
    listeners: tuple[Address, ...] = ()
    bound: tuple[Address, ...] = ()
    advertised: tuple[Address, ...] = ()
    peers: tuple[Address, ...] = ()
    seeds: bool = False
    remote: bool = False
    machine: str = ""
    directories: tuple[Directory, ...] = ()
    quorum_probes: str = ""
    refusals: tuple[Diagnostic, ...] = ()
    group: str = ""
    identity: int | None = None
    essential: bool = True
    address_settings: tuple[Setting | None, ...] = ()
