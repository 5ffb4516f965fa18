"""A deep check spares its collections the older objects, and restores the caller's collector."""

import subprocess
import sys

#: The tests' own process has frozen objects.
PROGRAM = """\
import gc
from contextlib import suppress
from splitbrain.deep import schedule

def is_frozen(value):
    return not any(each is value for each in gc.get_objects())

def interrupted(*arguments):
    print(is_frozen(old))
    raise KeyboardInterrupt

def deep_check():
    with suppress(KeyboardInterrupt):
        schedule.deep_table(None, None, None)

schedule._Schedule = interrupted
old = []
deep_check()
print(is_frozen(old), gc.isenabled())
gc.freeze()
gc.disable()
new = []
deep_check()
print(is_frozen(old), is_frozen(new), gc.isenabled())
"""


def test_objects_are_frozen_only_meanwhile_and_those_of_the_caller_stay_so():
    lines = subprocess.check_output([sys.executable, "-c", PROGRAM], text=True).splitlines()
    assert lines == ["True", "False True", "True", "True False False"]
