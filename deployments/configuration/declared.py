"""The user's declarations about a tree, from `splitbrain.toml` or options, for the readers."""

from collections.abc import Callable, Mapping

from attrs import field, frozen

from splitbrain.configuration.diagnostics import Place
from splitbrain.configuration.settings import Note, Setting
from splitbrain.host.ospath import Path

SETTINGS_FILE = "splitbrain.toml"
#: The id of a note that states a declaration, and the form of a declared image.
DECLARED = "declared"


def declaration(place: Place, text: str) -> Note:
    """Return the note that shows a declaration in the report of each cluster that rests on it."""
    return Note(f"{place} declares {text}", DECLARED)


@frozen
class HelmValues:
    """Values files, and options such as `--set=replicas=3`. Later ones take precedence."""

    files: tuple[Path, ...] = ()
    options: tuple[str, ...] = ()

    def __add__(self, other: HelmValues) -> HelmValues:
        return HelmValues((*self.files, *other.files), (*self.options, *other.options))


@frozen
class ChartRelease:
    """One installation of a chart of the tree. `note` is empty unless the user declared it."""

    folder: Path
    values: HelmValues = HelmValues()
    name: str = ""
    namespace: str = ""
    note: str = ""


@frozen
class ComposeFiles:
    """The files of one Compose project, in the order of `-f`."""

    files: tuple[Path, ...]
    variables: Mapping[str, str]
    note: str


@frozen
class ImageAlias:
    """An image that behaves like a known one. It sets `environment` and `workdir` itself."""

    image: Setting
    environment: Mapping[str, Setting]
    note: str
    workdir: str = ""


@frozen
class Declarations:
    """What the user has declared about a tree."""

    #: The folder of the settings file, to which `exclude` is relative.
    root: Path | None = None
    exclude: tuple[str, ...] = ()
    charts: tuple[ChartRelease, ...] = ()
    compose: tuple[ComposeFiles, ...] = ()
    #: By repository, or by repository and tag.
    images: Mapping[str, ImageAlias] = field(factory=dict)
    #: The values of the command line. Its `--set` applies to the charts that have the name.
    helm: HelmValues = HelmValues()
    #: Whether a subfolder has settings of its own, with which it is read instead.
    is_project: Callable[[Path], bool] = lambda folder: False
