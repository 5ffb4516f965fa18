"""Container images: how their start scripts turn variables into settings."""

import re
from collections.abc import Callable, Iterable
from functools import lru_cache

from attrs import frozen

from splitbrain.configuration.diagnostics import UnknownValueError
from splitbrain.configuration.distributions import BaseImage
from splitbrain.configuration.process import Process
from splitbrain.configuration.settings import Document, Setting
from splitbrain.spec.releases import Release


def split_reference(image: str) -> tuple[str, str]:
    """Split `registry:5000/name:tag@digest` into repository and tag."""
    reference = image.partition("@")[0]
    name, _, tag = reference.rpartition(":")
    return (name, tag) if name and "/" not in tag else (reference, "")


def tag_version(tag: str) -> str:
    """Return the version that a tag starts with, or "" for a tag such as `latest`."""
    match = re.match(r"v?([0-9]{1,4}(?:\.[0-9]{1,4}){0,2})(?:$|[-_.])", tag)
    return match[1] if match else ""


@frozen
class ImageSpec:
    """A family of images."""

    #: A pattern for the whole repository, without its registry host and `library/`.
    repository: str
    #: Where the server looks for its settings unless the command names a file. The first that the
    #: deployment provides is used.
    files: tuple[str, ...] = ()
    #: The image's built-in settings are known. Otherwise a node without a file is unknown.
    complete: bool = False
    version: Callable[[str], str] = tag_version
    #: Applies the start script: (process, provided file or None) -> settings that override the
    #: file. It also yields built-in values (form "image"), and may raise InputError.
    settings: Callable[[Process, Document | None], Iterable[Setting]] | None = None
    #: A pattern for the paths of the image's scripts that start the server.
    scripts: str = r"(?:.*/)?docker-entrypoint\.sh"
    #: A pattern for the paths of its scripts that change nothing beyond `settings`.
    libraries: str = ""
    #: Version -> what a deployment's own scripts find in the image.
    base: Callable[[Release], BaseImage] = lambda release: BaseImage()
    #: Any unknown command in it may start the server.
    dedicated: bool = True
    #: Only its entry point reads variables, so they do not matter where a deployment replaces it.
    entrypoint_only: bool = False

    def reads_environment(self, process: Process) -> bool:
        """Whether variables can change the settings of a server in this image."""
        return bool(self.settings) and not (self.entrypoint_only and process.overrides_entrypoint)

    def matches(self, repository: str) -> bool:
        """Whether a repository belongs to this family."""
        return _is_in_family(self.repository, repository)


@lru_cache(maxsize=16384)
def _is_in_family(pattern: str, repository: str) -> bool:
    name = re.sub(r"^(?:[^/]*[.:][^/]*/|localhost/)?(?:(?:docker/)?library/)?", "", repository)
    return bool(re.fullmatch(pattern, name))


def require_folder(process: Process, variable: str, folder: str) -> None:
    """Raise UnknownValueError if a variable moves the folder from which an image takes settings."""
    given = process.environment.get(variable)
    if given and given.text.rstrip("/") not in ("", folder):
        raise UnknownValueError(given.place, f"a {variable} other than {folder} is not supported")
