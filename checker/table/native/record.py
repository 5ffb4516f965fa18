"""The argument types of kernels: integers, arrays and records.

An array is passed as a header ("head"): the data address, then the length of each axis. A record is a
sequence of integers, array headers and pointers to other records. Records and headers are immutable, so
compiled code may cache their fields.
"""

from array import array
from typing import Annotated, Any, NamedTuple, Self, dataclass_transform

from splitbrain.table.native.buffer import Block


class ArrayType(NamedTuple):
    """An array's element type, and a letter for each axis."""

    kind: str
    axes: str


Int8_1D = Annotated[Any, ArrayType("int8", "i")]
Int8_2D = Annotated[Any, ArrayType("int8", "ij")]
Int16_1D = Annotated[Any, ArrayType("int16", "i")]
Int32_1D = Annotated[Any, ArrayType("int32", "i")]
Int32_2D = Annotated[Any, ArrayType("int32", "ij")]
Int32_4D = Annotated[Any, ArrayType("int32", "ijkl")]
Int64_1D = Annotated[Any, ArrayType("int64", "i")]
Int64_2D = Annotated[Any, ArrayType("int64", "ij")]
Uint64_1D = Annotated[Any, ArrayType("uint64", "i")]


@dataclass_transform(kw_only_default=True, frozen_default=True)
class Record:
    """A struct whose fields a subclass declares by annotation."""

    #: The type of each field: `int`, an ArrayType, or a record.
    types: dict[str, Any]
    #: Its address for kernels.
    head: int
    #: The words that each field occupies, and their total.
    field_words: dict[str, slice]
    word_count: int

    def __init_subclass__(cls) -> None:
        cls.types = {name: type_of(hint) for name, hint in cls.__annotations__.items()}
        cls.field_words = {}
        cls.word_count = 0
        for name, expected in cls.types.items():
            words = 1 + len(expected.axes) if isinstance(expected, ArrayType) else 1
            cls.field_words[name] = slice(cls.word_count, cls.word_count + words)
            cls.word_count += words

    def __init__(self, **fields: Any) -> None:
        if fields.keys() != self.types.keys():
            raise self._wrong_fields()
        self._write([0] * self.word_count, fields)

    def replace(self, **fields: Any) -> Self:
        """A record with other values in these fields."""
        if not fields.keys() <= self.types.keys():
            raise self._wrong_fields()
        other = object.__new__(type(self))
        vars(other).update(vars(self))
        other._write(self._memory.tolist(), fields)
        return other

    def _write(self, words: list[int], fields: dict[str, Any]) -> None:
        """Encode `fields` into `words`, which already holds all other fields."""
        types = self.types
        places = self.field_words
        for name, value in fields.items():
            expected = types[name]
            if expected is int:
                words[places[name]] = (value,)
            elif is_of(value, expected):
                words[places[name]] = value.words if value.__class__ is Block else (value.head,)
            else:
                raise mismatch(value, expected, f"{type(self).__name__}.{name}")
        vars(self).update(fields)
        self._memory = array("q", words)
        self.head = self._memory.buffer_info()[0]

    def _wrong_fields(self) -> TypeError:
        return TypeError(f"{type(self).__name__} has the fields {', '.join(self.types)}")


def type_of(hint: Any) -> Any:
    """The type in an annotation: `int`, an ArrayType, or a record class."""
    return hint.__metadata__[0] if hasattr(hint, "__metadata__") else hint


def is_of(value: Any, expected: Any) -> bool:
    """Whether a value has this array or record type. Compiled code does not check."""
    if value.__class__ is not Block:
        return value.__class__ is expected
    return (
        expected.__class__ is ArrayType
        and value.kind == expected.kind
        and len(value.shape) == len(expected.axes)
    )


def mismatch(value: Any, expected: Any, name: str) -> TypeError:
    def told(kind: str, axes: int) -> str:
        return f"an array of {kind} with {axes} axes"

    given = told(value.kind, len(value.shape)) if isinstance(value, Block) else type(value).__name__
    if isinstance(expected, ArrayType):
        wanted = told(expected.kind, len(expected.axes))
    else:
        wanted = expected.__name__
    return TypeError(f"{name} must be {wanted}, not {given}")
