"""The messages of PostgreSQL's protocol, version 3.0."""

import struct
from collections.abc import Iterable
from typing import NamedTuple

#: The codes with which a connection begins.
VERSION = 3 << 16
CANCEL = 80877102
ENCRYPTION = (80877103, 80877104)

# The kinds of message from a client.
BIND = b"B"
CLOSE = b"C"
DESCRIBE = b"D"
EXECUTE = b"E"
FLUSH = b"H"
PARSE = b"P"
QUERY = b"Q"
SYNC = b"S"
TERMINATE = b"X"

# The kinds of message from the server.
COLUMNS = b"T"
COMPLETE = b"C"
ERROR = b"E"
KEY = b"K"
NOTICE = b"N"
READY = b"Z"
ROW = b"D"
#: The reply that acknowledges each of these messages.
ACKNOWLEDGEMENTS = {PARSE: b"1", CLOSE: b"3", SYNC: READY}

# The bodies of READY.
IDLE = b"I"
IN_TRANSACTION = b"T"
FAILED = b"E"

#: The names and values of settings.
Settings = tuple[tuple[str, str], ...]


class Message(NamedTuple):
    """One message."""

    kind: bytes
    body: bytes = b""
    #: The client has not sent it, so it expects no acknowledgement.
    is_added: bool = False


def decode(data: bytes) -> str:
    """Text that `encode` turns into the same bytes."""
    return data.decode(errors="surrogateescape")


def encode(text: str) -> bytes:
    """A string with its terminator."""
    return text.encode(errors="surrogateescape") + b"\0"


def pack(messages: Iterable[Message]) -> bytes:
    """The bytes of some messages."""
    return b"".join(each.kind + (len(each.body) + 4).to_bytes(4) + each.body for each in messages)


def unpack(data: bytes) -> tuple[list[Message], bytes]:
    """The complete messages at the start of some bytes, and the rest."""
    messages = []
    start = 0
    while len(data) >= start + 5:
        end = start + 1 + int.from_bytes(data[start + 1 : start + 5])
        if end > len(data):
            break
        messages.append(Message(data[start : start + 1], data[start + 5 : end]))
        start = end
    return messages, data[start:]


def startup(settings: Settings) -> Message:
    """The first message of a session, which has no kind."""
    pairs = b"".join(encode(name) + encode(value) for name, value in settings)
    return Message(b"", VERSION.to_bytes(4) + pairs + b"\0")


def fields(message: Message) -> dict[str, str]:
    """The parts of an error or a notice: C is its code, M its text and W its call stack."""
    return {part[0]: part[1:] for part in decode(message.body).split("\0") if part}


def error(code: str, text: str) -> Message:
    """An error of a statement."""
    return Message(ERROR, b"".join(map(encode, ["SERROR", "VERROR", f"C{code}", f"M{text}", ""])))


def values(body: bytes) -> list[bytes | None]:
    """The columns of a row."""
    found: list[bytes | None] = []
    start = 2
    for _ in range(int.from_bytes(body[:2])):
        (length,) = struct.unpack_from("!i", body, start)
        start += 4
        found.append(None if length < 0 else body[start : start + length])
        start += max(0, length)
    return found


def arguments(bind: Message) -> list[bytes | None]:
    """The values of a statement's placeholders."""
    rest = bind.body.split(b"\0", 2)[2]
    format_count = int.from_bytes(rest[:2])
    return values(rest[2 + 2 * format_count :])


def tags(replies: Iterable[Message]) -> list[str]:
    """The first word of each completed command, such as "SELECT"."""
    return [decode(each.body[:-1]).split()[0] for each in replies if each.kind == COMPLETE]


def expected(sent: Iterable[Message], replies: Iterable[Message]) -> list[Message]:
    """The replies without the acknowledgements of added messages."""
    hidden: dict[bytes, list[bool]] = {kind: [] for kind in ACKNOWLEDGEMENTS.values()}
    for message in sent:
        if message.kind in ACKNOWLEDGEMENTS:
            hidden[ACKNOWLEDGEMENTS[message.kind]].append(message.is_added)
    kept = []
    for reply in replies:
        is_hidden = hidden[reply.kind].pop(0) if hidden.get(reply.kind) else False
        if not is_hidden:
            kept.append(reply)
    return kept
