"""The checkpoint file format, with atomic writes and damage detection.

A file is a line of JSON, the arrays that it names in native byte order, and a SHA-256 of all that.
`after` is the digest of the previous file, so files of different searches cannot be mixed.
"""

import errno
import json
import os
import re
import sys
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager
from hashlib import sha256
from math import prod
from pathlib import Path
from typing import IO, Any

import attrs

from splitbrain.errors import AssumptionError, UsageError
from splitbrain.host.files import locked, sync, sync_directory
from splitbrain.host.processes import is_alive
from splitbrain.search.checkpoints.policy import CheckpointPolicy
from splitbrain.table.native.buffer import WIDTHS, Block
from splitbrain.traces.errors import TraceError
from splitbrain.traces.formats.files import has_signature, remove_own, require_expendable
from splitbrain.traces.formats.replacing import replacing
from splitbrain.traces.formats.versions import version_problem

#: Version 2 has a stage, and a log of several passes. The stage of version 3 has an agenda.
VERSION = 3
FORMATS = [f"splitbrain checkpoint {version}" for version in range(1, VERSION + 1)]
FORMAT = FORMATS[-1]
#: The size of a digest, in bytes.
DIGEST = 32
#: The number of bytes that are read at once.
PIECE = 1 << 20
#: The arrays of a file, and their kinds.
KINDS = {"rows": "int64", "parents": "int32", "log": "int64"}


@attrs.frozen
class CheckpointPart:
    """One file."""

    file: Path
    digest: str
    meta: dict[str, Any]
    #: The offset and shape of each array.
    places: dict[str, tuple[int, tuple[int, ...]]]

    def length(self, name: str) -> int:
        return self.places[name][1][0]

    def numbers(self, name: str, span: tuple[int, int] | None = None) -> Block:
        """Read an array, or a span of its first axis."""
        begin, (length, *axes) = self.places[name]
        first, end = span or (0, length)
        block = Block(KINDS[name], end - first, *axes)
        with self.file.open("rb") as stream:
            stream.seek(begin + first * WIDTHS[block.kind] * prod(axes))
            if stream.readinto(block.flat.cast("B")) != block.flat.nbytes:
                raise self.damaged("it is truncated")
        return block

    @contextmanager
    def reading(self) -> Iterator[None]:
        """Report inconsistent content as damage."""
        try:
            yield
        except (
            LookupError, TypeError, ValueError, OverflowError, AttributeError, AssertionError,
            StopIteration,
        ) as error:  # fmt: skip
            # AssertionError: an index of the wrong kind. StopIteration: a step that the model lacks.
            raise self.damaged("its content is inconsistent") from error

    def damaged(self, why: str) -> AssumptionError:
        return _damaged(self.file, why)


class Chain:
    """The checkpoint files in a directory, which stays locked until `close`."""

    def __init__(self, directory: Path) -> None:
        """Raises UsageError if another process holds the lock."""
        self._directory = directory
        self._count = 0
        self._last = ""
        self._lock = ExitStack()
        try:
            self._lock.enter_context(locked(directory))
        except BlockingIOError as error:
            raise UsageError(
                f"{directory}: in use by another running search: choose another directory"
            ) from error
        self._remove_left_over()

    @property
    def is_begun(self) -> bool:
        """Whether the next file continues a chain, instead of replacing one."""
        return bool(self._count)

    def close(self) -> None:
        """Unlock the directory."""
        self._lock.close()

    def read(self) -> list[CheckpointPart]:
        """`read_parts`, after which `append` continues that chain."""
        parts = read_parts(self._directory)
        self._count = len(parts)
        self._last = parts[-1].digest
        return parts

    def append(self, meta: Mapping[str, Any], arrays: Mapping[str, Block]) -> None:
        """Write one more file. Raises OSError."""
        file = CheckpointPolicy.part(self._directory, self._count)
        try:
            if self._count:
                require_expendable(file)
            else:
                require_room(self._directory)
        except TraceError as error:
            raise FileExistsError(errno.EEXIST, str(error)) from error
        part_name = f"{file.name}.{os.getpid()}.part"
        # In a container, a killed search may have had the same process id.
        file.with_name(part_name).unlink(missing_ok=True)
        shapes = {name: block.shape for name, block in arrays.items()}
        head = {"format": FORMAT, "order": sys.byteorder, "after": self._last, "arrays": shapes}
        with replacing(file, part_name) as stream:
            digest = _write(stream, json.dumps({**head, **meta}).encode() + b"\n", arrays)
            if not self._count:
                self.remove(first=1)
        self._count += 1
        self._last = digest
        sync_directory(self._directory)

    def remove(self, first: int = 0) -> None:
        """Remove the files from this number on, last first, so that the rest stays a valid chain."""
        for number in sorted(numbers(self._directory), reverse=True):
            if number >= first:
                CheckpointPolicy.part(self._directory, number).unlink()

    def _remove_left_over(self) -> None:
        """Remove partial files left by dead processes."""
        for file in self._directory.glob(f"{CheckpointPolicy.NAME}.*.*.part"):
            process = file.name.split(".")[-2]
            if process.isdigit() and not is_alive(int(process)):
                # A process may have died before it wrote the first byte.
                remove_own(file, is_own=lambda f: not f.stat().st_size or has_signature(f))


def require_room(directory: Path) -> None:
    """Raise TraceError if a file of the user has the name of a checkpoint's file."""
    for number in numbers(directory):
        require_expendable(CheckpointPolicy.part(directory, number))


def numbers(directory: Path) -> list[int]:
    """The sequence numbers of the checkpoint files in a directory."""
    names = (
        file.name.removeprefix(f"{CheckpointPolicy.NAME}.")
        for file in directory.glob(f"{CheckpointPolicy.NAME}.*")
    )
    return [int(name) for name in names if name.isdecimal()]


def read_parts(directory: Path) -> list[CheckpointPart]:
    """Read and verify all files of a checkpoint. Raises AssumptionError if one is damaged."""
    parts: list[CheckpointPart] = []
    for number in range(max(numbers(directory), default=0) + 1):
        parts.append(_read(CheckpointPolicy.part(directory, number)))
        if parts[-1].meta["after"] != (parts[-2].digest if number else ""):
            raise parts[-1].damaged("it does not match the preceding file")
    return parts


def read_last(directory: Path) -> CheckpointPart:
    """The newest file of a checkpoint. Raises AssumptionError if it is damaged."""
    return _read(CheckpointPolicy.part(directory, max(numbers(directory), default=0)))


def _write(stream: IO[bytes], head: bytes, arrays: Mapping[str, Block]) -> str:
    """Write and sync a file, and return its digest."""
    digest = sha256()
    pieces: list[Any] = [head, *(block.flat.cast("B") for block in arrays.values())]
    for data in pieces:
        digest.update(data)
        stream.write(data)
    stream.write(digest.digest())
    stream.flush()
    sync(stream.fileno())
    return digest.hexdigest()


def _read(file: Path) -> CheckpointPart:
    """Verify a file and parse its header. Raises AssumptionError if it is damaged."""
    digest = sha256()
    try:
        left = file.stat().st_size - DIGEST
        with file.open("rb") as stream:
            while left > 0 and (data := stream.read(min(left, PIECE))):
                digest.update(data)
                left -= len(data)
            if left or stream.read() != digest.digest():
                raise _damaged(file, "its checksum does not match")
            stream.seek(0)
            line = stream.readline()
    except FileNotFoundError as error:
        raise _damaged(file, "it is missing") from error
    except OSError as error:
        raise _damaged(file, f"it cannot be read: {error.strerror}") from error
    _check_version(file, line)
    try:
        meta = json.loads(line)
        if meta["format"] not in FORMATS or meta["order"] != sys.byteorder:
            raise _damaged(file, f"it is a {meta['format']!r} of a {meta['order']}-endian machine")
        places = {}
        at = len(line)
        for name, kind in KINDS.items():
            shape = tuple(meta["arrays"][name])
            size = WIDTHS[kind]
            for length in shape:
                if type(length) is not int or length < 0:
                    raise ValueError(name)
                size *= length
            places[name] = at, shape
            at += size
        if at + DIGEST != file.stat().st_size:
            raise ValueError("size")
    except (ValueError, LookupError, TypeError, RecursionError) as error:
        raise _damaged(file, "its content is inconsistent") from error
    return CheckpointPart(file, digest.hexdigest(), meta, places)


def _check_version(file: Path, start: bytes) -> None:
    """Reject a newer format, which is not damage and must not be overwritten."""
    match = re.match(rb'{"format": "splitbrain checkpoint ([1-9][0-9]{0,8})"', start)
    if match and (problem := version_problem(int(match[1]), VERSION)):
        raise UsageError(f"{file}: {problem}")


def _damaged(file: Path, why: str) -> AssumptionError:
    return AssumptionError(
        f"{file}: this checkpoint is damaged: {why}. Use a copy, or start again without --resume"
    )
