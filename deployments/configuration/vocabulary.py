"""The names around a system that the shared readers meet in files. Each system declares its own."""

from collections.abc import Sequence

from attrs import fields, frozen

#: A pattern without any match.
NOTHING = "(?!)"


@frozen
class Part:
    """A kind of custom resource that belongs to another, wherever their files are."""

    kind: str
    owner: str
    #: Where it may name its owner.
    paths: tuple[tuple[str, ...], ...]
    #: It adds servers to its owner.
    has_servers: bool = False


@frozen(kw_only=True)
class Vocabulary:
    """Regular expressions, apart from the last two fields."""

    #: The names of the product and its forks, as whole words.
    products: str = NOTHING
    #: The forks whose servers and images are named like the product's own.
    forks: str = NOTHING
    #: Other products that run the system, such as a cloud service.
    aliases: str = NOTHING
    #: Words that may follow the product's name in the name of a server.
    roles: str = NOTHING
    #: Keywords of the system that many other programs use too.
    ambiguous: str = NOTHING
    #: Short forms in the names of its containers.
    abbreviations: str = NOTHING
    #: The repositories whose charts `SystemSpec.chart` knows, besides Bitnami's.
    publishers: str = NOTHING
    #: The names of its release archives that contain no settings file.
    archives: str = NOTHING
    #: Words in the names of the settings files that scripts create for its nodes.
    node_files: str = NOTHING
    #: The names of its settings files that no release ships.
    unshipped: str = NOTHING
    #: YAML files of the programs around it, like the rows of `foreign.FILES`.
    lookalikes: tuple[tuple[str, ...], ...] = ()
    parts: tuple[Part, ...] = ()


def union(vocabularies: Sequence[Vocabulary]) -> Vocabulary:
    """Return the vocabulary that matches what any of these does."""
    patterns = {
        name: "|".join({NOTHING: None} | {getattr(own, name): None for own in vocabularies})
        for name in (field.name for field in fields(Vocabulary) if field.type is str)
    }
    return Vocabulary(
        **patterns,
        lookalikes=tuple(row for own in vocabularies for row in own.lookalikes),
        parts=tuple(part for own in vocabularies for part in own.parts),
    )
