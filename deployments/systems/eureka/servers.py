"""One Eureka server: its address and the peers that it lists.

A server's peers are the URLs that its own client would use, except its own (PeerEurekaNodes).
"""

import re
from contextlib import suppress

from attrs import frozen

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import InputError, Place
from splitbrain.configuration.formats.spring import canonical
from splitbrain.configuration.rules.quorum import is_local, parse_address
from splitbrain.configuration.settings import TRUE, Setting, require_variables
from splitbrain.systems.eureka import settings as names

#: Clients often define variables of their own, such as eureka.server.host.
_SERVER_SETTING = re.compile(r"eurekaserver(?!url|uri|host|port|name|ip|addr|user|pass|zone|\d).+")
#: Usual names of a server; gateway-eureka is a gateway that uses one.
SERVER_NAME = re.compile(
    r"(?!.*(?:client|consumer|provider|producer|gateway|zuul|config|admin|feign|ribbon))"
    r"(?:.*[-_. ])?(?:eureka|discovery|registry|naming)"
    r"(?:(?:[-_ ]?(?:service|cent(?:er|re)|peer|ha|cluster))*[-_]?\d*|[-_ ]?server.*)"
)
#: Placeholders for the server's own machine and port.
_OWN_HOST = re.compile(r"\$\{(?:spring\.cloud\.client\.[\w-]+|eureka\.instance\.hostname)\}")

#: A host and its port. Only an IP address ends in a number; peer2.8769 is a mistyped peer2:8769.
_ADDRESS = re.compile(r"(?:(?!.*\.\d+ )[\w.\-]+|\d+(?:\.\d+){3}|[\da-f:]+) \d*")
_HOST_PORT = re.compile(r"(?:(?<=//)|(?<=@))([\w.-]+)(:\d+|:\$\{[^{}]*\}|)(?=/|,|$)")


@frozen
class ServerAddress:
    """A host and a port; "" for a part that is not known."""

    host: str
    port: str

    def __str__(self) -> str:
        return f"{self.host or 'localhost'}:{self.port}".rstrip(":")

    def has_port(self, port: str) -> bool:
        """Whether it may have this port."""
        return self.port == port or not (self.port and port)


def is_misspelt_zone(setting: Setting) -> bool:
    """Whether it should be defaultZone. Zones are map keys, which Spring takes literally in files."""
    is_default = canonical(setting.name) == canonical(names.URLS + "defaultZone")
    return (
        is_default
        and "." in setting.name
        and not setting.name.endswith("defaultZone")
        and not setting.form
    )


def _without_open_ports(urls: str) -> str:
    """Drop unresolved ports of hosts that are listed once, so that the name identifies the server."""
    hosts = [match[1] for match in _HOST_PORT.finditer(urls)]

    def replace(match: re.Match[str]) -> str:
        unique = hosts.count(match[1]) == 1 and not is_local(match[1])
        return match[1] if unique and match[2].startswith(":$") else match[0]

    return _HOST_PORT.sub(replace, urls)


@frozen(eq=False)
class EurekaServer:
    """A node, read as a server."""

    node: Node

    def find(self, name: str) -> Setting | None:
        """Return a setting in any spelling."""
        return self.node.document.settings.get(canonical(name))

    def text(self, name: str) -> str:
        """Return a value in lower case, or "" if it is unset or unresolved."""
        setting = self.find(name)
        return setting.text.lower() if setting and not setting.missing else ""

    @property
    def address(self) -> ServerAddress:
        """Its configured address. Some files give a whole URL as the host name."""
        return ServerAddress(parse_address(self.text(names.HOST))[0], self.text(names.PORT))

    @property
    def is_container(self) -> bool:
        """Whether it has a network of its own."""
        workload = self.node.workload
        return bool(workload.aliases or self.node.contained)

    @property
    def hosts(self) -> set[str]:
        """The names by which others may reach it."""
        workload = self.node.workload
        found = {self.address.host, self.text(names.IP), workload.hostname, *workload.aliases}
        if not self.is_container and is_local(self.address.host or "localhost"):
            found.add(workload.name)
        return {host.lower() for host in found if host and not is_local(host)}

    @property
    def prefers_ip(self) -> bool:
        """Whether it uses its IP address as its host name."""
        return self.text(names.PREFER_IP) in TRUE

    def skips(self, address: ServerAddress) -> bool | None:
        """Whether it takes a URL for its own (isThisMyUrl); None if its machine's name decides."""
        if self.find(names.MY_URL):
            return ServerAddress(*parse_address(self.text(names.MY_URL))) == address
        if own := self.text(names.IP if self.prefers_ip else names.HOST):
            return own == address.host
        is_ip = re.fullmatch(r"[\d.]+", address.host) and not is_local(address.host)
        return False if self.prefers_ip and not is_ip else None

    def lists(self) -> list[Setting]:
        """Return the URL lists of the zones in its region (EndpointUtils.getServiceUrlsFromConfig)."""
        zones = self.text(names.ZONES + (self.text(names.REGION) or "us-east-1")) or "defaultZone"
        default = self.find(names.URLS + "defaultZone")
        found = (self.find(names.URLS + zone.strip()) or default for zone in zones.split(","))
        return [
            setting for setting in dict.fromkeys(found) if setting and not is_misspelt_zone(setting)
        ]

    @property
    def place(self) -> Place:
        """Where its peers are listed."""
        return next((setting.place for setting in self.lists()), self.node.place)

    def listed(self) -> list[ServerAddress]:
        """Return the addresses that it lists, or is meant to by a misspelt zone.

        Raises InputError, which never quotes a URL.
        """
        addresses = []
        for setting in self.lists() or filter(
            is_misspelt_zone, self.node.document.settings.values()
        ):
            text = _without_open_ports(_OWN_HOST.sub("localhost", setting.text))
            for own in (self.find(names.HOST), self.find(names.PORT)):
                if own and own.missing:
                    text = text.replace(
                        own.text, "localhost" if own is self.find(names.HOST) else ""
                    )
            if any(name not in setting.text for name in setting.missing):
                require_variables([setting])
            for url in filter(str.strip, text.replace("${server.port}", "").split(",")):
                host, port = parse_address(url)
                if not _ADDRESS.fullmatch(f"{host} {port}"):
                    require_variables([setting])
                    message = f"{setting.name} has an entry that is not http://HOST:PORT/eureka/"
                    raise InputError(setting.place, message)
                addresses.append(ServerAddress(host, port))
        # No server listens on a mistyped port, so such an entry adds no member.
        usable = [a for a in addresses if len(a.port) < 6 and int(a.port or 0) < 2**16]
        return usable if any(a.port != self.address.port for a in usable) else addresses

    def known_peers(self) -> list[ServerAddress]:
        """Return the listed addresses that are not evidently its own; none if they are unreadable."""
        with suppress(InputError):
            return [address for address in self.listed() if not self.is_at(address, self)]
        return []

    def is_at(self, address: ServerAddress, caller: EurekaServer) -> bool:
        """Whether an address in the caller's list evidently leads to this server."""
        if is_local(address.host) and not self.address.port:
            # Without a port of its own it is taken for the first local entry of its list.
            return caller is self and address == next(a for a in self.listed() if is_local(a.host))
        if is_local(address.host):
            return address.has_port(self.address.port) and (caller is self or not self.is_container)
        hostname = self.node.workload.hostname
        named = address.host in self.hosts or address.host.partition(".")[0] == hostname
        return named and address.has_port(self.address.port)

    def looks_like_server(self) -> bool:
        """Whether the settings alone suggest a server. A client has the same names."""
        own = self.address
        listed = []
        with suppress(InputError):
            listed = self.listed()
        return (
            any(map(_SERVER_SETTING.fullmatch, self.node.document.settings))
            or self.text(names.REGISTER)
            == self.text(names.FETCH)
            == "false"
            != self.text(names.ENABLED)
            or own.port == "8761"
            or any(numbered_alike(own.host, address.host) for address in listed)
            or any(address.port == own.port and self.is_at(address, self) for address in listed)
            or bool(SERVER_NAME.fullmatch(self.text(names.APPLICATION)))
        )


def numbered_alike(own: str, other: str) -> bool:
    """Whether two host names differ only in a number, as peer1 and peer2 do."""
    if re.fullmatch(r"[0-9.]*|.*:.*", own):
        return False
    return own != other and re.sub(r"\d", "", own) == re.sub(r"\d", "", other)
