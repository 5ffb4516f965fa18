"""Types the README's commands into a shell, in a new folder and a new virtual environment.

    python3 -m tests.tiers.follow_readme clone|sdist|wheel|git

A clone or an unpacked sdist gets the commands unchanged. With a wheel or a Git URL, the folder has
only `examples/`, and pip gets that source instead of ".". The test command runs only in the sdist,
because `.ci/run` runs it in the clone. Uncommitted changes are left out.
"""

import argparse
import os
import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

from tests.support.places import ROOT
from tests.support.readme import blocks, commands, programs


def run(*command):
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL)


def build(clone, kind):
    """Build the sdist or the wheel, and return its path."""
    tools = clone.parent / "tools"
    run(sys.executable, "-m", "venv", tools)
    run(tools / "bin/python", "-m", "pip", "install", "build")
    run(tools / "bin/python", "-m", "build", f"--{kind}", clone)
    (built,) = (clone / "dist").iterdir()
    return built


def prepare(source, work):
    """Return the reader's folder, and the URL of the package if it is not in that folder."""
    clone = work / "clone"
    if (ROOT / ".git").exists():
        run("git", "-c", "advice.detachedHead=false", "clone", "--quiet", ROOT, clone)
    else:
        # An exported tree, such as an unpacked sdist.
        shutil.copytree(ROOT, clone, ignore=shutil.ignore_patterns(".venv", "build", ".*_cache"))
    if source == "clone":
        return clone, None
    folder = work / "reader"
    folder.mkdir()
    if source == "sdist":
        run("tar", "-xf", build(clone, source), "-C", folder, "--strip-components=1")
        return folder, None
    shutil.copytree(clone / "examples", folder / "examples")
    if source == "wheel":
        return folder, build(clone, source).as_uri()
    # Older versions of pip reject a URL without a host.
    return folder, clone.as_uri().replace("file://", "git+file://localhost")


def script(typed):
    """A script that stops at the first command whose exit code contradicts its comment."""
    lines = []
    for command in typed:
        expected = 12 if command.endswith("# violated") else 0
        lines.append(f"printf '$ %s\\n' {shlex.quote(command)}")
        lines.append(command)
        lines.append("code=$?")
        lines.append(f'[ $code = {expected} ] || {{ echo "exit $code, not {expected}"; exit 1; }}')
        for file in re.findall(r"--out (\S+)", command):
            lines.append(f'[ -s {file} ] || {{ echo "{file} was not written"; exit 1; }}')
    return "\n".join(lines)


def follow(source, work):
    """Run the commands, and exit with a message unless they do what the README says."""
    folder, url = prepare(source, work)
    for name, program in programs().items():
        (folder / name).write_text(program, encoding="utf-8")
    typed = [command for command in commands() if source == "sdist" or "pytest" not in command]
    if url:
        replacement = rf'install "splitbrain\1 @ {url}"'
        typed = [re.sub(r'install "?\.(\[\w+\])?"?', replacement, command) for command in typed]
    environment = os.environ | {"XDG_CACHE_HOME": str(work / "cache"), "PYTHONPATH": ""}
    shell = subprocess.run(
        ["sh", "-c", script(typed)],
        cwd=folder,
        env=environment,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        encoding="utf-8",
    )
    if shell.returncode != 0:
        sys.exit(shell.stdout)
    for quotation in blocks("text"):
        if " ".join(quotation.split()) not in " ".join(shell.stdout.split()):
            sys.exit(f"{shell.stdout}\nno command printed this part of the README:\n{quotation}")
    print(f"{source}: {len(typed)} commands of the README pass")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("source", choices=["clone", "sdist", "wheel", "git"])
    with TemporaryDirectory() as temporary:
        follow(parser.parse_args().source, Path(temporary))
