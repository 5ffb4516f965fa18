"""Downloading and unpacking releases. Any other use of these commands is not interpreted."""

import re
from posixpath import basename

from splitbrain.configuration.container import Programs
from splitbrain.configuration.diagnostics import Place
from splitbrain.configuration.shell.call import Call
from splitbrain.configuration.shell.filesystem import File, FileSystem
from splitbrain.configuration.shell.text import (
    flatten,
    is_known,
    names,
    placeholder,
    render,
    split_lines,
)

#: An archive with a version in its name, which is taken to unpack into a folder of that name.
_RELEASE = re.compile(r"([\w.+-]*[-_](?:v?\d+[.u]\d[\w.+-]*?|stable))\.(?:tgz|tar(?:\.\w+)?)")
#: The source archive of a tag, whose folder is named after the repository.
_TAG = re.compile(
    r"https://github\.com/[\w-]+/([\w-]+)/archive/(?:refs/tags/)?v?(\d[\d.]+)\.tar\.gz"
)
#: Releases without a settings file, in any version: HashiCorp's, Kubernetes' and AWS's client.
_PROGRAMS_ONLY = (
    r"(?:[\w-]+_\S*_linux_\S+|(?:nomad|vault)_\S*_\S+_\S+|awscli[\w-]*)\.zip"
    r"|(?:(?:cni-plugins|crictl|helm|flannel)-\S*|kubernetes-\w+-)linux-\S+\.(?:tar\.gz|tgz)"
)
#: Scripts that install other software, and are usually piped to a shell.
_INSTALLERS = re.compile(
    r"https?://(?:get\.docker\.com|(?:deb|rpm)\.nodesource\.com|(?:get)?envoy\.io|func-e\.io"
    r"|sh\.rustup\.rs|bootstrap\.pypa\.io|tailscale\.com|get\.hashi-up\.dev)(?:/\S*)?"
    # Those of Cloudsmith and packagecloud only add a package repository.
    r"|https://(?:dl\.cloudsmith\.io|packagecloud\.io)/\S+/(?:bash|setup|script)\.(?:deb|rpm)\.sh"
)


def release_folder(path: str) -> str:
    """Return the top folder of a release archive, or "" for any other file."""
    match = _RELEASE.fullmatch(basename(path))
    return match[1] if match and "conf" not in match[1] else ""


def archive_file(name: str, place: Place) -> File:
    """Return an archive. Its content is an unknown text that is named after it."""
    return File(split_lines(placeholder(name), (place,)))


def unpack(
    name: str, folder: str, files: FileSystem, programs: Programs, place: Place
) -> FileSystem:
    """Write the known files of a release into a folder."""
    for path, text in programs.release_files(name).items():
        files = files.put(f"{folder}/{path}", File(split_lines(text, (place,))), place)
    return files


def interpret(call: Call, programs: Programs) -> bool:
    """Apply a command that downloads or unpacks a release. Return whether it is one."""
    if call.name in ("curl", "wget"):
        return _download(call)
    if call.name in ("gunzip", "zcat") and any(
        map(release_folder, names(flatten(call.state.stdin or ())))
    ):
        call.state.write(call.input())
        return True
    archives = _archives(call) if call.name in ("tar", "unzip") else ()
    if any(_has_only_programs(call, basename(name)) for name in archives):
        return True
    return call.name == "tar" and _extract(call, programs)


def _option(call: Call, pattern: str) -> str:
    match = re.search(rf" (?:{pattern})[= ]?(\S+)", " ".join(call.words))
    return match[1] if match else ""


def _has_only_programs(call: Call, archive: str) -> bool:
    declared = call.state.files.provided.workspace.vocabulary.archives
    return bool(re.fullmatch(f"{_PROGRAMS_ONLY}|{declared}", archive))


def _download(call: Call) -> bool:
    urls = (word for word in call.arguments if "://" in word or not is_known(word))
    releases = (n for n in map(basename, urls) if release_folder(n) or _has_only_programs(call, n))
    tag = next(filter(None, map(_TAG.fullmatch, call.arguments)), None)
    name = basename(tag[0]) if tag else next(releases, "")
    installer = any(map(_INSTALLERS.fullmatch, call.arguments))
    own = _own_file(call)
    if not (name or installer or own):
        return False
    target = _download_target(call, name)
    content = f"{tag[1]}-{tag[2]}.tar.gz" if tag else render(name)
    script = File(split_lines(":\n", (call.place,)))
    file = own or (archive_file(content, call.place) if name else script)
    if target == "-":
        call.state.write(file.lines)
    elif basename(target):
        call.state.files = call.state.files.put(target, file, call.place)
    return True


def _download_target(call: Call, name: str) -> str:
    """Return the path to which wget or curl saves the file `name`, or "-" for standard output."""
    if call.name == "wget":
        folder = _option(call, "-P|--directory-prefix") or "."
        return _option(call, r"-[a-z]*O|--output-document") or f"{folder}/{name}"
    keeps_name = any(re.fullmatch(r"-\w*O\w*|--remote-name", word) for word in call.words)
    return name if keeps_name else _option(call, r"-[a-zA-Z]*o|--output") or "-"


def _own_file(call: Call) -> File | None:
    """Return the file of the script's own folder that it downloads from GitHub, by name, to a path."""
    provided = call.state.files.provided
    text = " ".join(call.words)
    url = re.search(r" https://raw\.githubusercontent\.com/(?:[^/\s]+/){3}(\S+)/([^/\s]+)", text)
    named = _option(call, "-[a-z]*O" if call.name == "wget" else "-[a-zA-Z]*o|--output")
    if not (
        url and named and provided.local(provided.home) and provided.home.endswith(f"/{url[1]}")
    ):
        return None
    return call.state.files.get(f"{provided.home}/{url[2]}")


def _archives(call: Call) -> list[str]:
    """Return the names under which a command's input was downloaded, then its arguments."""
    contents = [file.lines for word in call.arguments if (file := call.state.files.get(word))]
    texts = map(flatten, (*contents, call.state.stdin or ()))
    return [*(name for text in texts for name in names(text)), *call.arguments]


def _extract(call: Call, programs: Programs) -> bool:
    state = call.state
    files = call.state.files
    if not re.search(r"^\w*x|(?<!\S)(?:-\w*x|--extract)", " ".join(call.arguments)):
        return False
    name = next(filter(None, map(release_folder, _archives(call))), "")
    folder = _option(call, r"-[a-z]*C|--directory") or "."
    strip = _option(call, "--strip-components|--strip")
    folder = folder if strip else f"{folder}/{name}"
    if not name or strip not in ("", "1") or _option(call, "--transform|--xform"):
        return False
    if not programs.release_files(name) and (strip or files.get(folder)):
        return False
    state.files = unpack(name, folder, files, programs, call.place)
    return True
