"""A stale `.pyc` file never decides a verdict."""

import os
import py_compile
import sys

import pytest

from tests.support.cli_samples import write_model


@pytest.mark.parametrize("module", ["ring_rules", "ring_package.rules"])
def test_edit_that_keeps_size_and_time(module, tmp_path, command):
    file = tmp_path / f"{module.replace('.', '/')}.py"
    file.parent.mkdir(exist_ok=True)
    file.write_text("KEEP = False\n")
    py_compile.compile(file, invalidation_mode=py_compile.PycInvalidationMode.TIMESTAMP)
    before = file.stat()
    file.write_text("KEEP =  True\n")
    os.utime(file, ns=(before.st_atime_ns, before.st_mtime_ns))
    imported = ("from typing", f"from {module} import KEEP\nfrom typing")
    model = write_model(tmp_path, imported, ("keep: bool = False", "keep: bool = KEEP"))
    assert command("check", model) == 12
    del sys.modules[module]
