"""The interpreter against Bash and GNU sed, on generated scripts."""

import os
import re
import shutil
import subprocess
import sys

import pytest

from splitbrain.configuration.diagnostics import UnknownValueError
from tests.configuration.shell import generated
from tests.configuration.shell.harness import run
from tests.tiers.markers import iterations

pytestmark = pytest.mark.skipif(
    sys.platform != "linux" or not all(map(shutil.which, ("bash", "sed", "awk", "rev"))),
    reason="needs Bash and the GNU utilities",
)
SEEDS = iterations(range(25), release=range(25, 100), soak=range(100, 400))


def real(script, folder, **variables):
    environment = {"PATH": os.environ["PATH"], "LC_ALL": "C", **variables}
    subprocess.run(
        ["bash", "-c", script], cwd=folder, env=environment, capture_output=True, input=b""
    )
    return [(folder / name).read_text() for name in "fg"]


def interpreted(script):
    (process,) = run(script + "\nserver")
    assert not process.unknown, script
    return [process.files.read(name) for name in "fg"]


def covers(source, text):
    """Whether a text is among those that a partly unknown file stands for."""
    pattern = ""
    for number, line in enumerate(source.text.splitlines(keepends=True), 1):
        optional = any(f"${{{name}}}" not in line for name in source.missing.get(number, ()))
        pattern += f"(?:{'.*'.join(map(re.escape, re.split('[$]{.*?}', line)))}){'?' * optional}"
    return re.fullmatch(pattern, text)


@pytest.mark.release
@pytest.mark.parametrize("seeds", SEEDS)
def test_decidable_scripts_write_the_same_files(seeds, tmp_path):
    for seed in seeds:
        script = generated.script(seed) + 'echo "$a|$b|$c|$n" >> g'
        assert [file.text for file in interpreted(script)] == real(script, tmp_path), script


@pytest.mark.ci
@pytest.mark.parametrize("seeds", SEEDS)
def test_undecidable_scripts_cover_every_real_outcome(seeds, tmp_path):
    compared = 0
    for seed in seeds:
        script = generated.script(seed, generated.BRANCHING)
        try:
            files = interpreted(script)
        except UnknownValueError:
            continue
        compared += 1
        for value in "012":
            assert all(map(covers, files, real(script, tmp_path, IP=value))), script
    assert compared > len(seeds) / 3


@pytest.mark.parametrize(
    "text",
    [
        "echo a | cat | cat\necho b > f",
        "echo /a/$n/c$n.e > f",
        "echo a && echo b > f",
        "echo a\\\nb > f",
        "echo x >> f\n\\cp f g",
        "echo a `# remark` \\\n b > f",
        "echo $((10#$n)) > f",
    ],
)
def test_input_that_tree_sitter_bash_misparses(text, tmp_path):
    """These are the reason why the interpreter has its own parser."""
    script = generated.START + text
    assert [file.text for file in interpreted(script)] == real(script, tmp_path)


@pytest.mark.parametrize(
    "program",
    [
        "-F- '{print $NF + 1}'",
        """'NR==2 {print $1 ":" $2, NF, $0}'""",
        r"""'BEGIN { RS = "," }; { printf "server.%i=%s\n", NR, $1 }'""",
    ],
)
def test_awk_prints_the_same(program, tmp_path):
    script = f"printf 'a-1,b-2\\nc d-3' | awk {program} > f; echo > g"
    assert [file.text for file in interpreted(script)] == real(script, tmp_path)
