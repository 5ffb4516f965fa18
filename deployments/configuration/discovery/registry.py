"""The platforms, in the order in which they are offered the files of a tree."""

import re
from collections.abc import Sequence
from functools import cache, partial
from importlib import metadata

from attrs import evolve

from splitbrain.configuration.diagnostics import unknown
from splitbrain.configuration.discovery import charts, provisioning
from splitbrain.configuration.discovery.found import Found
from splitbrain.configuration.discovery.outcome import with_samples
from splitbrain.configuration.discovery.relevance import LAUNCHERS, PROJECTS
from splitbrain.configuration.discovery.search import BACKUP, COPY, Discovery, PlatformSpec
from splitbrain.configuration.limits import reading
from splitbrain.configuration.platforms import compose, helm, kubernetes
from splitbrain.configuration.sources import Source
from splitbrain.errors import ModelError

GROUP = "splitbrain.platforms"


@cache
def installed_platforms() -> tuple[PlatformSpec, ...]:
    """Return the platforms of other packages, and then the shipped ones."""
    platforms = []
    for entry in sorted(metadata.entry_points(group=GROUP), key=lambda entry: entry.name):
        try:
            platforms.append(entry.load())
        except Exception as error:
            message = f"the installed platform {entry.name} ({entry.value}) cannot be loaded"
            raise ModelError(f"{message}: {type(error).__name__}: {error}") from error
    return (*platforms, *SHIPPED)


def _defines_machines(source: Source) -> bool:
    stack = "UserData" in source.text and provisioning.format_of(source).startswith(
        "CloudFormation"
    )
    return stack or source.file.endswith(("Vagrantfile", ".tf"))


def _machines(sources: Sequence[Source], discovery: Discovery) -> Found:
    if not sources:
        return Found()
    from splitbrain.configuration.discovery import infrastructure  # It imports Jinja.

    return infrastructure.search(sources, discovery)


def _ansible(sources: Sequence[Source], discovery: Discovery) -> Found:
    """Run the playbooks, or the roles if nothing in the files can override their defaults."""
    plays = [s for s in sources if provisioning.format_of(s) == "Ansible playbook"]
    roles = [s for s in sources if re.search(r"(?:^|/)tasks/main\.ya?ml$", s.file)]
    found = Found()
    if plays or roles:
        from splitbrain.configuration.discovery import playbooks  # Jinja is slow to import.

        found = playbooks.search(plays, discovery)
        if playbooks.only_roles(plays, sources):
            for role in roles:
                with reading(role.place()):
                    found.add(playbooks.search_role(role, discovery))
    discovery.workspace.used |= discovery.found.covered | found.covered
    return found


def _releases(sources: Sequence[Source], discovery: Discovery) -> Found:
    """Read the Helm releases of helmfiles, Terraform and commands."""
    found = Found()
    systems = discovery.systems
    workspace = discovery.workspace
    for release in helm.of_kustomizations(sources, workspace):
        found.add(charts.read_release(release, systems, workspace))
    for source in sources:
        with reading(source.place()):
            commands = helm.of_commands(source) if provisioning.format_of(source) else ()
            for release in (*helm.of_helmfile(source), *commands):
                found.add(charts.read_release(release, systems, workspace))
    modules = [source for source in sources if source.file.endswith(".tf")]
    if any("helm_release" in source.text for source in modules):
        from splitbrain.configuration.platforms.terraform.releases import releases

        private = evolve(workspace, used=set())
        for release in releases(modules, private):
            found.add(charts.read_release(release, systems, workspace))
        # Values are used; the scripts of machines may still need a check of their own.
        workspace.used |= {f for f in private.used if re.search(r"\.ya?ml|values", f)}
    for readme in discovery.readmes:
        with reading(readme.place()):
            for release in helm.of_commands(readme):
                found.add(charts.read_documented(release, systems, workspace))
    return found


def _is_project(source: Source) -> bool:
    """Whether it is a manifest or a Compose file, and no script that quotes one."""
    return any(test(source) for test in PROJECTS) and not any(test(source) for test, _ in LAUNCHERS)


def _is_compose(source: Source) -> bool:
    return _is_project(source) and not kubernetes.is_manifest(source)


def _backups(sources: Sequence[Source], discovery: Discovery) -> Found:
    """Skip the copies of project files that lie beside their originals."""
    found = Found()
    if not discovery.merge:
        for source in sources:
            if COPY.sub("", source.file) in discovery.pending:
                discovery.skipped.append(unknown(source.place(), BACKUP))
                found.covered.add(source.file)
    return found


def _compose(sources: Sequence[Source], discovery: Discovery) -> Found:
    """Scripts run first: they may write a project's files, build its images or start it."""
    scripts = discovery.scripts
    workspace = discovery.workspace
    pending = discovery.pending
    scripts.run([source for source in pending.values() if not _is_project(source)])
    discovery.builds.read(command.source for command in scripts.commands)
    own = [s for s in sources if discovery.merge or not COPY.search(s.file)]
    load = partial(
        compose.load, own, workspace, discovery.merge, scripts.commands, discovery.readmes
    )
    found = with_samples(own, workspace, lambda: discovery.resolve(load()))
    return evolve(found, covered={source.file for source in own})


def _kubernetes(sources: Sequence[Source], discovery: Discovery) -> Found:
    return discovery.resolve(kubernetes.load(sources, discovery.workspace, discovery.commands))


def _compose_samples(sources: Sequence[Source], discovery: Discovery) -> Found:
    own = [*discovery.without_original(sources)]
    commands = discovery.scripts.commands
    return discovery.resolve(compose.load(own, discovery.workspace, discovery.merge, commands))


SHIPPED = (
    # Vagrant, Terraform and CloudFormation.
    PlatformSpec(_defines_machines, _machines, shares=True, searches=True),
    PlatformSpec(lambda source: True, _ansible, shares=True, searches=True),
    PlatformSpec(lambda source: True, _releases, shares=True, searches=True),
    PlatformSpec(lambda s: COPY.search(s.file) and _is_project(s), _backups, shares=True),
    PlatformSpec(_is_compose, _compose, shares=True),
    PlatformSpec(lambda s: kubernetes.is_manifest(s) and _is_project(s), _kubernetes),
    PlatformSpec(_is_compose, _compose_samples),
    # Scripts, units, Dockerfiles and settings files, and then their backups and samples.
    PlatformSpec(lambda s: not COPY.search(s.basename), lambda own, d: d.standalone(own)),
    PlatformSpec(lambda source: True, lambda own, d: d.standalone([*d.without_original(own)])),
)
