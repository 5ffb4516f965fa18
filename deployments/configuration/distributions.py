"""The files that a system's release archives and images contain."""

import re
from collections.abc import Callable, Mapping

from attrs import field, frozen

from splitbrain.spec.releases import Release, release_of

#: The first line of a stock file of which only the settings are known, not the comments.
ABRIDGED = "# abridged\n"
#: A file in the folder of an unpacked release. It holds the archive's name.
RELEASE_FILE = ".release"


def abridged(settings: str) -> str:
    """Return a stock file with these lines, which are separated by white space."""
    return ABRIDGED + "".join(f"{line}\n" for line in settings.split())


@frozen
class Distribution:
    """A system's release archive."""

    #: A pattern for its top folder, with the version as a group.
    name: str
    #: A file by which a copy in the user's tree is recognised.
    marker: str
    #: Version -> its stock settings files by path.
    files: Callable[[Release], Mapping[str, str]] = lambda release: {}
    #: Found in a `NAME=VALUE` of a settings file that is no longer a stock one.
    edited: str = ""
    #: By a pattern for the name of an OS package, its stock settings files by absolute path.
    packages: Mapping[str, Mapping[str, str]] = field(factory=dict)
    #: By a pattern for an absolute path, the stock file that a script is assumed to find there.
    assumed: Mapping[str, str] = field(factory=dict)

    def version(self, folder: str) -> str:
        """Return the version in a folder's name, or "" if it is not this distribution's."""
        match = re.fullmatch(self.name, folder)
        return match[1] if match else ""

    def contents(self, folder: str) -> Mapping[str, str]:
        """Return the known files of this top folder of an archive, this package or this path."""
        for pattern, text in self.assumed.items():
            if re.fullmatch(pattern, folder):
                return {folder: text}
        for pattern, files in self.packages.items():
            if re.fullmatch(pattern, folder):
                return files
        version = self.version(folder)
        return {RELEASE_FILE: folder, **self.files(release_of(version))} if version else {}


@frozen
class BaseImage:
    """The environment in which a script runs in an image.

    Attributes:
        directory: The working directory; "" if it is unknown.
        stock: Settings files that a script may copy or edit, and scripts that it may run.
        absent: Matches paths that do not exist.
        entrypoint, command: The image's defaults, for a deployment that replaces the entry point's
            file.
        wrapper: The name of an entry point that runs any other command, and writes no settings.
        inherited: Matches the further variables that it, or Kubernetes, may set.
        volumes: The paths that it declares as a VOLUME. One directly below / may be left out,
            because no mount is above it.
    """

    directory: str = ""
    environment: Mapping[str, str] = field(factory=dict)
    stock: Mapping[str, str] = field(factory=dict)
    absent: str = ""
    entrypoint: str = ""
    command: str = ""
    inherited: str = r"\w*_(?:HOME|DIR|VERSION|CONF|(?<!LOCAL_)CONFIG|CONF_FILE|SERVICE_HOST)"
    wrapper: str = ""
    volumes: tuple[str, ...] = ()


_OPERATING_SYSTEM = re.compile(
    r"(?:docker\.io/)?(?:library/)?(?:alpine|busybox|ubuntu|debian|centos|fedora|rockylinux|almalinux"
    r"|amazonlinux|oraclelinux|java|openjdk|eclipse-temurin|amazoncorretto|adoptopenjdk(?:/\w+)?"
    r"|azul/zulu-openjdk[\w-]*|anapsix/alpine-java|phusion/baseimage)(?:[:@].*)?"
)


def general_image(reference: str) -> BaseImage:
    """Describe an image that belongs to no system. Only those of operating systems are known."""
    known = _OPERATING_SYSTEM.fullmatch(reference)
    absent = r"/conf(?:ig)?/.*|(?!/etc|/var).*/myid|/[a-z][^/]*\.sh"
    inherited = r"J(?:AVA|RE|DK)_\w*(?:HOME|VERSION)|GLIBC_VERSION|\w*_SERVICE_HOST"
    return BaseImage("/", absent=absent, inherited=inherited) if known else BaseImage()
