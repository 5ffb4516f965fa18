"""Spring Boot's externalized configuration: documents, profiles, precedence and placeholders.

Rules of Spring Boot 2.4 and later. The older key `spring.profiles` is also accepted.
"""

import posixpath
import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from functools import lru_cache

from attrs import evolve, frozen

from splitbrain.configuration import foreign
from splitbrain.configuration.diagnostics import InputError, UnknownValueError
from splitbrain.configuration.formats.properties_format import entries, read_properties
from splitbrain.configuration.formats.registry import relocate
from splitbrain.configuration.formats.substitution import Substitution
from splitbrain.configuration.formats.yaml_format import flatten, parse
from splitbrain.configuration.process import Files
from splitbrain.configuration.settings import Document, Setting, items, require_variables
from splitbrain.configuration.sources import Source

ACTIVE = "spring.profiles.active"
FILE_NAME = re.compile(r"(application|bootstrap)(?:-(.+))?\.(yaml|yml|properties)")
_EXTENSIONS = ("yaml", "yml", "properties")
_CONDITIONS = ("spring.config.activate.on-profile", "spring.profiles")
_PLATFORM = "spring.config.activate.on-cloud-platform"
#: A placeholder that Maven fills in. It is not part of a word, unlike the `@`s in a URL's password.
_MAVEN = re.compile(r"(?<![\w@])@([\w.\-]+)@(?!\w)")
_DIVISION = re.compile(r"(?m)^(?:#---|!---)[ \t\r]*$")
#: Hides `${` from the parsers: placeholders are resolved only after all sources are merged.
_HIDDEN = "$\ue000{"
_MAX_EXPRESSION = 500

Settings = Mapping[str, Setting]


def canonical(name: str) -> str:
    """Return the form in which all spellings of a name, including its variable, are equal."""
    return re.sub(r"[-_.]", "", name).lower()


@frozen
class Part:
    """One document, unresolved, by canonical name."""

    settings: Settings
    #: That in the name of its file.
    profile: str = ""
    #: The settings that a later line of the same document overrides.
    repeated: tuple[Setting, ...] = ()

    @property
    def condition(self) -> Setting | None:
        """Its profile expression, if it has one."""
        found = (self.settings.get(canonical(name)) for name in _CONDITIONS)
        return next((setting for setting in found if setting and setting.value), None)

    def applies(self, profiles: Collection[str]) -> bool:
        """Whether it is active under these profiles. Raises InputError."""
        if self.profile and self.profile not in profiles:
            return False
        return self.condition is None or _matches(self.condition, profiles)

    def activations(self) -> Iterator[tuple[str, ...]]:
        """Yield the sets of profiles that it is written for."""
        own = (self.profile,) if self.profile else ()
        condition = self.condition.text if self.condition else ""
        for alternative in re.split("[,|]", condition):
            if names := (*own, *re.findall(r"(?<![!\w.\-])[\w.\-]+", alternative)):
                yield tuple(dict.fromkeys(names))


def _matches(condition: Setting, profiles: Collection[str]) -> bool:
    """Evaluate a list of expressions such as `prod & !(eu | us)`, innermost brackets first."""

    def flat(text: str) -> str:
        if not re.fullmatch(r"!*[01](?:(?:&!*[01])*|(?:\|!*[01])*)", text):
            raise InputError(
                condition.place, f"{condition.text!r} is not a valid profile expression"
            )
        terms = [(term.count("!") + int(term[-1])) % 2 for term in re.split("[&|]", text)]
        return str(min(terms) if "&" in text else max(terms))

    if "${" in condition.text or len(condition.text) > _MAX_EXPRESSION:
        raise UnknownValueError(condition.place, "this profile expression cannot be evaluated")
    results = []
    for expression in items(condition):
        text = re.sub(r"[^\s!&|()]+", lambda name: str(int(name[0] in profiles)), expression)
        text = "".join(text.split())
        reduced = 1
        while reduced:
            text, reduced = re.subn(r"\(([^()]*)\)", lambda inner: flat(inner[1]), text)
        results.append(flat(text) == "1")
    return any(results)


def folder_sources(files: Files, folder: str) -> list[Source]:
    """Return Spring's files in a folder and its `config` folder, lowest precedence first."""
    paths = []
    for directory in (folder, posixpath.join(folder, "config")):
        names = [match for match in map(FILE_NAME.fullmatch, files.list(directory)) if match]
        names.sort(key=lambda name: (name[1] == "application", _EXTENSIONS.index(name[3])))
        paths += [posixpath.join(directory, name[0]) for name in names]
    found = ((files.read(path), posixpath.basename(path)) for path in paths)
    return [evolve(source, name=name) for source, name in found if source]


@lru_cache(maxsize=64)
def read_parts(source: Source) -> tuple[Part, ...]:
    """Parse the documents of a file. Raises InputError."""
    if template := foreign.template(source.text):
        message = f"this is {template}: render it first, and check the result"
        raise UnknownValueError(source.place(), message)
    name = FILE_NAME.fullmatch(source.basename)
    parts = []
    for document in _documents(source):
        settings: dict[str, Setting] = {}
        for setting in relocate(document, source).settings.values():
            text = ",".join(setting.value) if isinstance(setting.value, tuple) else setting.value
            key, index, _ = canonical(setting.name).partition("[")
            if index and key in settings:
                text = f"{settings[key].value},{text}"
            settings[key] = evolve(setting, value=(text or "").replace(_HIDDEN, "${"))
        parts.append(Part(settings, name[2] or "" if name else "", document.directives))
    return tuple(parts)


def _documents(source: Source) -> Iterator[Document]:
    text = _MAVEN.sub(r"${\1}", source.text).replace("${", _HIDDEN)
    if _is_properties(source):
        above = 0
        for part in _DIVISION.split(text):
            document = read_properties(source.file, "\n" * above + part, {})
            lines = entries(source.file, "\n" * above + part)
            final = {setting.place for setting in document.settings.values()}
            earlier = (Setting(e.name, e.text, e.place) for e in lines if e.place not in final)
            yield evolve(document, directives=tuple(earlier))
            above += part.count("\n")
    else:
        for root in parse(source.file, text):
            yield flatten(source.file, "", [root], {})


def _is_properties(source: Source) -> bool:
    if source.basename.endswith(_EXTENSIONS):
        return source.basename.endswith(".properties")
    lines = (line.strip() for line in source.text.splitlines())
    first = next((line for line in lines if line and line[0] not in "#!"), "")
    return bool(re.match(r"[\w.\-\[\]]+\s*=", first))


class _Relaxed(dict[str, str]):
    """Looks up placeholders in any spelling, except that SERVER_PORT is not a file's server.port."""

    in_files: frozenset[str] = frozenset()

    def get(self, name: str, default: str | None = None) -> str | None:  # type: ignore[override]
        if name.isupper() and canonical(name) in self.in_files:
            return default
        return super().get(canonical(name), default)


@frozen
class Application:
    """The sources of one application, each sequence lowest precedence first."""

    #: The packaged documents, then the external ones.
    layers: Sequence[Sequence[Part]]
    #: Variables, system properties and arguments.
    overrides: Sequence[Setting] = ()
    #: Further values for placeholders.
    environ: Mapping[str, str] | None = None

    def merged(self, profiles: Sequence[str] | None) -> dict[str, Setting]:
        """Return the unresolved settings under these profiles; for None, the unconditional ones."""
        order = ["", *(profiles or ())]
        settings: dict[str, Setting] = {}
        for layer in self.layers:
            parts = [part for part in layer if profiles is not None or part.condition is None]
            active = (part for part in parts if part.applies(profiles or ()))
            for part in sorted(active, key=lambda part: order.index(part.profile)):
                open = ("the cloud platform",) if canonical(_PLATFORM) in part.settings else ()
                settings |= {
                    k: evolve(s, missing=s.missing + open) for k, s in part.settings.items()
                }
        return settings | {canonical(setting.name): setting for setting in self.overrides}

    def overridden(self, profiles: Sequence[str], name: str) -> Setting | None:
        """Return a value that another in its file replaces, although they have the same profiles."""
        key = canonical(name)
        first: dict[object, Setting] = {}
        active = (part for layer in self.layers for part in layer if part.applies(profiles))
        for part in active:
            own = (s for s in (*part.repeated, *part.settings.values()) if canonical(s.name) == key)
            for setting in own:
                where = setting.place.file, part.condition.text if part.condition else ""
                if first.setdefault(where, setting).value != setting.value:
                    return first[where]
        return None

    def resolve(self, settings: Settings, keys: Iterable[str]) -> dict[str, Setting]:
        """Return some of the merged settings with their placeholders replaced."""
        values = _Relaxed({key: str(setting.value or "") for key, setting in settings.items()})
        values.in_files = frozenset(
            key for key, s in settings.items() if "." in s.name and s not in self.overrides
        )
        # An unknown value must not fall back to the placeholder's default.
        values.update(
            {key: f"${{the value of {s.name}}}" for key, s in settings.items() if s.missing}
        )
        substitution = Substitution(self.environ or {}, values)
        resolved = {}
        for key in keys:
            setting = resolved[key] = settings[key]
            if not setting.missing:
                value, missing = substitution.replace(setting.name, setting.place, values[key])
                resolved[key] = evolve(setting, value=value.strip(), missing=missing)
        return resolved

    def names(self, name: str, profiles: Sequence[str] | None = None) -> tuple[str, ...]:
        """Return the items of a list setting. Raises InputError if it is unresolved."""
        settings = self.merged(profiles)
        found = self.resolve(settings, {canonical(name)} & {*settings}).values()
        require_variables(found)
        return tuple(item for setting in found for item in items(setting))

    def profiles(self, active: Sequence[str]) -> tuple[str, ...]:
        """Return all profiles that run: the active ones with those included, default or grouped."""
        pending = [*self.names("spring.profiles.include", active), *active]
        pending = pending or [*self.names("spring.profiles.default")] or ["default"]
        found: list[str] = []
        while pending:
            if (profile := pending.pop(0)) not in found:
                found.append(profile)
                pending[:0] = self.names(f"spring.profiles.group.{profile}")
        return tuple(found)
