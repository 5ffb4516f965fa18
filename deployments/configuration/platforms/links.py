"""Links containers to the files of the tree that they use without naming them."""

import os
import re
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from fnmatch import fnmatchcase

from attrs import define, evolve, field

from splitbrain.configuration.container import Build, Container, Mount
from splitbrain.configuration.diagnostics import InputError, Place
from splitbrain.configuration.distributions import general_image
from splitbrain.configuration.formats.tree import load
from splitbrain.configuration.images import split_reference
from splitbrain.configuration.limits import reading
from splitbrain.configuration.platforms import dockerfile
from splitbrain.configuration.platforms.declarations import path_of
from splitbrain.configuration.settings import Guess, Setting, with_id
from splitbrain.configuration.sources import Source
from splitbrain.configuration.workspace import Workspace
from splitbrain.host import ospath
from splitbrain.host.ospath import Path
from splitbrain.traces.characters import printable

_BUILD = re.compile(r"\b(?:docker|podman) (?:image |buildx )?build ((?:\\\n|[^\n;&|`])*)")
_VARIABLE = re.compile(r"\$\{[^}]*\}+|\$\([^)]*\)|\$\w+")
#: Words of an image's name that its Dockerfile's folder often lacks.
_QUALIFIER = re.compile(
    r"^(?:custom|my|local)[-_]|(?:[-_](?:statefulset|persistent|k8s|arm\w*|amd64|alpine|custom|cluster))+$"
)
_SAMPLES = ("example", "sample", "dist", "template", "tmpl", "tpl")
#: Official images, which a folder of the same name usually extends and does not replace.
_LIBRARY = re.compile(
    r"golang|haproxy|httpd|influxdb|jenkins|mariadb|memcached|mysql|nginx|node|php|postgres|python"
    r"|rabbitmq|registry|ruby|tomcat|traefik|wordpress"
)


@define
class Builds:
    """The images that the tree builds."""

    workspace: Workspace
    #: By the name that a `docker build` or a Compose service gives them.
    tagged: dict[str, list[tuple[str, Build]]] = field(factory=lambda: defaultdict(list))
    #: By the name of their Dockerfile's folder, or of the Dockerfile itself.
    named: dict[str, list[Build]] = field(factory=lambda: defaultdict(list))
    #: The text of each Dockerfile in `named`, by its path.
    texts: dict[Path, tuple[str, Build]] = field(factory=dict)

    def read(self, sources: Iterable[Source]) -> None:
        """Record Dockerfiles, and the commands that build them."""
        for source in sources:
            path = path_of(source)
            if dockerfile.is_dockerfile(source):
                own = re.sub(r"(?i)[._-]?(?:docker|container)file[._-]?", "", path.name)
                folders = (folder.name for folder in path.absolute().parents)
                name = _comparable(own or next((f for f in folders if f != "docker"), ""))
                build = Build(source.place(), dockerfile.context_of(source, self.workspace), path)
                self.named[name].append(build)
                self.texts[path] = source.text, build
            elif "build-push-action" in source.text and path.parent.name == "workflows":
                with suppress(InputError):
                    self._workflow(source, path.parent.parent.parent)
            with reading(source.place()):
                if " build " in source.text:
                    for match in _BUILD.finditer(source.text):
                        with suppress(InputError):
                            self._command(source, match)

    def _workflow(self, source: Source, root: Path) -> None:
        """Record the builds of a GitHub Actions workflow."""
        jobs = (job for tree in load(source) for job in tree.get("jobs").entries.values())
        for options in (step.get("with") for job in jobs for step in job.get("steps").elements):
            context = root / options.get("context").text
            file = options.get("file").text
            path = self.workspace.find(
                root / file if file else context / "Dockerfile", options.place
            )
            if path and not options.get("build-args"):
                for tag in re.findall(r"[^\s,]+", options.get("tags").text):
                    self.tag(
                        tag, Build(options.place, context, path, target=options.get("target").text)
                    )

    def _command(self, source: Source, match: re.Match[str]) -> None:
        text = re.sub(r"\\\n|[\"']", "", f" {match[1]}")
        place = source.place_at(match.start())

        def option(names: str) -> list[str]:
            return re.findall(rf"\s(?:{names})[=\s]+(\S+)", text)

        operands = re.sub(
            r"\s(?:-[tf]|--(?:tag|file|build-arg|target|platform))\s+\S+|\s-\S+", "", text
        )
        folder = path_of(source).parent
        context = folder / next(iter(operands.split()), ".")
        file = next((folder / name for name in option("-f|--file")), context / "Dockerfile")
        arguments = {
            name: Setting(name, value, place, (name,) if "$" in value or not equals else ())
            for name, equals, value in (word.partition("=") for word in option("--build-arg"))
        }
        if path := self.workspace.find(file, place):
            for tag in option("-t|--tag"):
                self.tag(tag, Build(place, context, path, arguments, "".join(option("--target"))))

    def tag(self, image: str, build: Build) -> None:
        """Record the build of an image."""
        self.tagged[os.path.basename(split_reference(image)[0])].append((image, build))

    def _is_absent(self, file: Path) -> bool:
        place = Place(printable(str(file)), 1)
        with suppress(InputError):
            return bool(self.workspace.find(file.parent, place)) and not (
                self.workspace.generated_entry(file)
                or any(
                    self.workspace.find(file.parent / name, place)
                    for name in (file.name, "dockerfile")
                )
            )
        return False

    def without_absent(self, containers: Sequence[Container]) -> list[Container]:
        """Drop the builds whose context is missing, if the project builds that image elsewhere."""

        def is_missing(build: Build) -> bool:
            with suppress(InputError):
                found = self.workspace.find(build.context, build.place)
                return not (found or self.workspace.generated_entry(build.context))
            return False

        built = [
            (c, (c.workload.scope, c.image.text), c.build)
            for c in containers
            if c.image and c.build
        ]
        present = {key for _, key, build in built if not is_missing(build)}
        absent = {id(c) for c, key, build in built if key in present and is_missing(build)}
        return [evolve(c, build=None) if id(c) in absent else c for c in containers]

    def link(self, container: Container, is_public: Callable[[str], bool]) -> Container:
        """Give a container the builds of its image and of that image's base, with the assumptions.

        is_public: whether an image is well known. Only a build of exactly that reference replaces it.
        """
        image = container.image.text if container.image else ""
        build = container.build
        notes = []
        file = build.dockerfile if build else None
        here = Path(container.workload.place.file).parent
        if is_public(image) and isinstance(file, Path) and self._is_absent(file):
            # Compose pulls an image before it tries to build it.
            return _noted(evolve(container, build=None), printable(f"there is no {file} to build"))
        if not build and (build := self._find(image, is_public(image), here)):
            notes.append(self._note(image, build))
        if not build:
            return container
        base = self._base(build)
        parent = self._find(base, is_public(base) or bool(general_image(base).directory), here)
        if parent and _recipe(parent)[0] != _recipe(build)[0]:
            notes.append(self._note(base, parent))
            build = evolve(build, parent=parent)
        return _noted(evolve(container, build=build), *notes)

    def alternatives(self, container: Container, fits: Callable[[str], bool]) -> list[Container]:
        """Return a container as each Dockerfile with a fitting text would build it, as a guess."""
        image = container.image.text if container.image else ""
        repository = split_reference(image)[0]
        if not image or _LIBRARY.fullmatch(repository) or general_image(image).directory:
            return []
        here = Path(container.workload.place.file).parent
        builds = _preferably_below(here, [b for text, b in self.texts.values() if fits(text)])
        if any(split_reference(self._base(build))[0] == repository for build in builds):
            return []
        return [
            _noted(evolve(container, build=build), self._note(image, build)) for build in builds
        ]

    def _note(self, image: str, build: Build) -> str:
        """State a link. It is a guess unless something builds the Dockerfile under that reference."""
        note = printable(f"{image} is built from {_recipe(build)[0]}")
        tagged = self.tagged.get(os.path.basename(split_reference(image)[0]), [])
        stated = {_recipe(own)[0] for reference, own in tagged if _may_be(reference, image)}
        return note if stated == {_recipe(build)[0]} else Guess(note, "image/built-here")

    def _base(self, build: Build) -> str:
        base = dockerfile.base_image(build, evolve(self.workspace, used=set()))
        return base.text if base else ""

    def _find(self, image: str, exact: bool, here: Path) -> Build | None:
        """Return the only build for an image, preferably below `here`, unless it extends it."""
        repository, tag = split_reference(image)
        tagged = self.tagged.get(os.path.basename(repository), [])
        builds = [build for reference, build in tagged if reference == image]
        exact |= bool(builds)  # Its base may be another tag of the same repository.
        if not exact:
            builds = [build for reference, build in tagged if split_reference(reference)[1] == tag]
            builds = builds or [build for _, build in tagged]
            builds = builds or self._by_name(repository)
        if _has_variables(builds):  # A script's command is seen as written, and then expanded.
            builds = list({str(build.place): build for build in builds}.values())
        builds = _preferably_below(here, builds)
        base = self._base(builds[0]) if len(set(map(_recipe, builds))) == 1 else ""
        derived = base == image or (not exact and split_reference(base)[0] == repository)
        return builds[0] if base and not derived else None

    def _by_name(self, repository: str) -> list[Build]:
        """Return the builds named like an image, or like its last word in a path with the others."""
        if _LIBRARY.fullmatch(repository):
            return []
        name = os.path.basename(repository)
        words = re.split("[-_]", _QUALIFIER.sub("", name))

        def has_words(build: Build) -> bool:
            path = "/".join(Path(build.place.file).absolute().parts[-3:]).lower()
            # No registry has an image without an owner, so it was built somewhere in the tree.
            return name == repository or set(words) <= set(re.split(r"[\W_]", path))

        similar = filter(has_words, self.named.get(_comparable(words[-1]), []))
        return self.named.get(_comparable(name)) or list(similar)


def _preferably_below(folder: Path, builds: list[Build]) -> list[Build]:
    """Return the builds below a folder, or else below the nearest one above it that has any."""
    for above in (folder, *folder.parents):
        if below := [build for build in builds if Path(build.place.file).is_relative_to(above)]:
            return below
    return builds


def _may_be(reference: str, image: str) -> bool:
    """Whether the tag that a build is given, in which variables match anything, names an image."""
    ours, theirs = (":".join(split_reference(name)) for name in (reference, image))
    ours, theirs = (re.sub(r"^docker\.io/|(?<=:)latest$", "", name) for name in (ours, theirs))
    return fnmatchcase(theirs, _VARIABLE.sub("*", ours))


def _has_variables(builds: Sequence[Build]) -> bool:
    return any(value.missing for build in builds for value in build.arguments.values())


def _recipe(build: Build) -> tuple[str, ...]:
    file = build.dockerfile
    arguments = sorted(f"{name}={value.text}" for name, value in build.arguments.items())
    return (
        ospath.normpath(file) if isinstance(file, Path) else str(file.place()),
        build.target,
        *arguments,
    )


def _comparable(name: str) -> str:
    return re.sub(r"docker|image|[\W_]", "", name.lower()) or name


def _noted(container: Container, *notes: str) -> Container:
    workload = container.workload
    return evolve(container, workload=workload.assuming(*notes))


def without_guess(container: Container) -> Container | None:
    """Undo a guessed build of a container's image, which must not hide a server."""
    notes = container.workload.notes
    built = with_id(notes, "image/built-here") + with_id(notes, "image/built-by-service")
    kept = tuple(note for note in notes if note not in built)
    workload = evolve(container.workload, notes=kept)
    return evolve(container, build=None, workload=workload) if kept != notes else None


def without_builders(containers: Sequence[Container]) -> list[Container]:
    """Drop the services of a file such as compose.build.yml that only build what another file runs."""

    def builds(container: Container) -> bool:
        named = re.search(r"[._-]build\.", os.path.basename(container.workload.place.file))
        own = container.environment or container.mounts or container.command or container.entrypoint
        return bool(named and container.build and not own)

    run = {c.image.text for c in containers if c.image and not builds(c)}
    return [c for c in containers if not (c.image and c.image.text in run and builds(c))]


def with_shared_builds(containers: Sequence[Container]) -> Iterator[Container]:
    """Give each container the build that produces its image in the same project."""
    builds = {(c.workload.scope, c.image.text): c.build for c in containers if c.image and c.build}
    unnamed = defaultdict(list)
    for container in containers:
        if container.build and not container.image:
            unnamed[container.workload.scope].append(container)
    for container in containers:
        image = container.image.text if container.image else ""
        scope = container.workload.scope
        shared = evolve(container, build=container.build or builds.get((scope, image)))
        yield shared if shared.build else _with_implicit_build(shared, image, unnamed[scope])


def _with_implicit_build(container: Container, image: str, built: Sequence[Container]) -> Container:
    """Compose names the image of a service PROJECT_SERVICE, or PROJECT-SERVICE since version 2."""
    name = image.removesuffix(":latest")
    fits = [c for c in built if re.fullmatch(rf"[\w-]+[-_]{re.escape(c.workload.name)}", name)]
    if not (owner := max(fits, key=lambda c: len(c.workload.name), default=None)):
        return container
    note = printable(f"{image} is built from the service {owner.workload.name}")
    exact = any(f"{name}{sign}1" in owner.workload.aliases for sign in "-_")
    return _noted(
        evolve(container, build=owner.build),
        note if exact else Guess(note, "image/built-by-service"),
    )


def with_local_mounts(containers: Sequence[Container], workspace: Workspace) -> Iterator[Container]:
    """Replace paths on the author's machine by their counterparts, unless two would share one."""
    found = {
        (mount.place.file, mount.host_path): path
        for container in containers
        for mount in container.mounts
        if (path := _counterpart(mount, workspace) or _from_parent(mount, workspace))
    }
    uses = Counter((file, path) for (file, _), path in found.items())
    for container in containers:
        mounts = []
        notes = []
        for mount in container.mounts:
            path = found.get((mount.place.file, mount.host_path))
            if path and uses[mount.place.file, path] == 1:
                note = printable(f"{mount.host_path} on the host is a copy of {path}")
                notes.append(Guess(note, "files/host-copy") if _has_content(path, mount) else note)
                mount = evolve(mount, path=path, absent="")
            mounts.append(mount)
        yield _noted(evolve(container, mounts=tuple(mounts)), *notes)


def with_templates(container: Container, workspace: Workspace) -> Container:
    """Mount the only sample or template of each absent file, such as `redis.conf.example`."""
    mounts = []
    notes = []
    for mount in container.mounts:
        path = mount.path
        with suppress(InputError):
            if path and path.suffix and Path(ospath.normpath(path)) not in workspace.generated:
                names = (path, *(path.with_name(f"{path.name}.{word}") for word in _SAMPLES))
                found = [file for name in names if (file := workspace.find(name, mount.place))]
                if len(found) == 1 and found[0].name != path.name:
                    notes.append(
                        Guess(printable(f"{path} is a copy of {found[0]}"), "files/sample")
                    )
                    path = found[0]
        mounts.append(evolve(mount, path=path))
    return _noted(evolve(container, mounts=tuple(mounts)), *notes) if notes else container


def _has_content(path: Path, mount: Mount) -> bool:
    """Whether a counterpart brings files of its own. A folder for data has at most hidden ones."""
    return path != Path(mount.host_path) and (not path.is_dir() or any(path.glob("[!.]*")))


def _copied_file(mount: Mount, workspace: Workspace) -> Path | None:
    """Return the file that a script beside the deployment copies to a mount's source."""
    folder = Path(mount.place.file).parent
    command = re.compile(rf"\bcp (?:-\w+ )*([\w./-]+) {re.escape(mount.host_path)}(?!\S)")
    scripts = folder.glob("*.sh") if Path(mount.host_path).suffix else ()
    sources = {name for script in scripts for name in command.findall(workspace.text(script))}
    with suppress(InputError):
        return workspace.find(folder / sources.pop(), mount.place) if len(sources) == 1 else None
    return None


def _from_parent(mount: Mount, workspace: Workspace) -> Path | None:
    """Return the file that `a/x.yml` mounts as `./a/f`, as if it were started from above `a`."""
    folder = Path(mount.place.file).parent
    with suppress(InputError, ValueError):
        if mount.path and mount.path.suffix and not workspace.find(mount.path, mount.place):
            inner = mount.path.relative_to(folder / folder.name) if folder.name else None
            return workspace.find(folder / inner, mount.place) if inner else None
    return None


def _counterpart(mount: Mount, workspace: Workspace) -> Path | None:
    # A variable may stand for the checkout, but must not choose among its files.
    if not re.fullmatch(r"(?:~|[A-Za-z]:|\$\{\w+\})?[/\\][^$]+", mount.host_path):
        return None
    with suppress(InputError):
        if mount.path:
            workspace.find(mount.path, mount.place)
            return None
    if re.fullmatch(r"/var/(?:lib|log)/[\w-]+/?", mount.host_path):
        return None  # A server's own data, whatever in the tree has its name.
    path = workspace.counterpart(mount.host_path, mount.place) or _copied_file(mount, workspace)
    # A data directory is often named after the program, as the project's own folder is.
    data = mount.target.rstrip("/").endswith("/data")
    return None if data and path in Path(mount.place.file).parents else path
