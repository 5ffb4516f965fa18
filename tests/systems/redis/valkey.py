"""Turns a deployment of Redis into one of Valkey, and compares what the readers conclude."""

import json
import os
import re
import tempfile
from collections import Counter
from contextlib import chdir
from pathlib import Path

from benchmarks.snapshot import conclusions
from splitbrain.errors import SplitbrainError
from tests.support.systems import SYSTEMS, write

_IMAGE = re.compile(
    r"""((?:\bimage["']?:|\bFROM|\bdocker run\b[^\n]*?) +["']?)redis(?=[:"' ,}\n]|$)"""
)
#: These exist only for Redis: other images, charts, operators, and the script of releases before 5.
_ONLY_REDIS = re.compile(
    r"grokzen|redis-stack|redis-ha\b|masterGroupName|kind\W+Redis|redis-trib|download\.redis\.io"
)
_RELEASE = re.compile(r"\b(?:redis|valkey):(\d+(?:\.\d+)?)")
_NAMES = {"redis": "valkey", "Redis": "Valkey", "REDIS": "VALKEY"}


def as_valkey(text):
    """Rename the image, and with it the programs, paths and variables."""
    text = _IMAGE.sub(r"\1redis/redis", text)
    text = re.sub(r"\bREDIS_\w+", lambda name: name[0].replace("MASTER", "PRIMARY"), text)
    return re.sub("|".join(_NAMES), lambda name: _NAMES[name[0]], text)


def with_valkey_image(text):
    """Change only the official image, which also has its programs under the names of Redis."""
    return _IMAGE.sub(r"\1valkey/valkey", text)


def differences(files, names, **options):
    """The lines in which the report of either copy differs from that of the original."""
    text = "\n".join(files.values())
    # Which releases load each other's snapshots really differs; `test_releases.py` covers it.
    if _ONLY_REDIS.search(text) or len({*_RELEASE.findall(text)}) > 1:
        return []
    original = _report(files, names, options)
    found = []
    for rename, rewrite in ((as_valkey, as_valkey), (str, with_valkey_image)):
        copy = {rename(name): rewrite(content) for name, content in files.items()}
        if copy != files:
            report = _report(copy, [*map(rename, names)], options)
            found += (f"only Redis: {line}" for line in original - report)
            found += (f"only Valkey: {line}" for line in report - original)
    return found


def files_at(paths):
    """The texts of these files and folders by their relative paths, and the relative `paths`."""
    paths = [Path(path).absolute() for path in paths]
    root = Path(os.path.commonpath([path if path.is_dir() else path.parent for path in paths]))
    # A named file may include its neighbours.
    files = (file for file in root.rglob("*") if file.is_file())
    texts = {str(file.relative_to(root)): file.read_text(errors="replace") for file in files}
    return texts, [os.path.relpath(path, root) for path in paths]


def _report(files, names, options):
    """All that is known before the searches, and the searches, which decide the verdicts.

    The lines are unordered, because valkey.conf and redis.conf are not sorted alike.
    """
    with tempfile.TemporaryDirectory() as temporary, chdir(write(Path(temporary), files)):
        try:
            result = conclusions(SYSTEMS, names, **options)
        except SplitbrainError as error:
            result = str(error)
    text = json.dumps(result, indent=1).replace(Path(temporary).name, "").lower()
    text = text.replace("valkey/valkey", "redis").replace("valkey", "redis")
    return Counter(line.rstrip(",") for line in text.replace("primary", "master").splitlines())
