"""A key for caching what is derived from the methods of a class."""


class ClassMembers:
    """Equal for two looks at one class, unless a member of it or of a base was replaced in between.

    The class alone would not do, because a test may patch a handler.
    """

    def __init__(self, cls: type) -> None:
        self.cls = cls
        bases = cls.__mro__[:-1]
        # While the members are held, no other object can get one of their ids.
        self._members = [member for base in bases for member in vars(base).values()]
        self._key = (id(cls), *map(id, self._members))

    def __hash__(self) -> int:
        return hash(self._key)

    def __eq__(self, other: object) -> bool:
        return isinstance(other, ClassMembers) and self._key == other._key
