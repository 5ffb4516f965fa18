"""Commands whose input has a run-time value that cannot change their result."""

import pytest

from tests.configuration.shell.harness import run, words


@pytest.mark.parametrize(
    ("command", "expected"),
    [
        ('echo "a=$IP" | cut -d= -f1', "a"),
        ('echo "a=b=$IP" | cut -d= -f2-', "b=${IP}"),
        ('echo "a=b$IP" | cut -d= -f2', None),
        ('echo "a=$IP" | cut -d= -f3-', None),
        ('echo "a=$IP" | sed -n s/^a/b/', None),
        ('echo "a=$IP" | grep -Eq "^#?b=" && echo yes || echo no', "no"),
        ('echo "a=$IP" | grep -q "^a=1" && echo yes || echo no', None),
        ('echo "a=$IP" | grep -q "^.*b" && echo yes || echo no', None),
        ('echo "a=$IP" | grep -Eq "^b|c" && echo yes || echo no', None),
    ],
)
def test_known_start_of_a_line(command, expected):
    (process,) = run(f'server "$({command})"')
    word = process.argv[1]
    assert word.text == expected if expected else word.missing
    assert expected or not word.text.startswith(("b", "no"))


def test_loop_over_the_lines_of_env():
    script = "export A=1\nIFS=$'\\n'\nfor v in $(env); do n=$n,$(echo \"$v\" | cut -d= -f1); done"
    (process,) = run(f'n=\n{script}\nserver "$n"')
    assert words(process) == ["server", ",IP,A"]


@pytest.mark.parametrize(("last", "read"), [("exec server", False), ('server; exec "$@"', True)])
def test_a_syntax_error_after_exec(last, read):
    (process,) = run(f"{last}\nfor x in; done\n")
    assert bool(process.unknown) == read


@pytest.mark.parametrize("user", ["$(id -u)", "$EUID"])
def test_a_script_that_runs_itself_as_root(user):
    (process,) = run(f'if [ {user} != 0 ]; then exec sudo "$0"; fi\nserver')
    assert words(process) == ["server"]
    assert not process.unknown


def test_sed_replaces_an_unset_variable_by_itself():
    (process,) = run('echo a 1 > f; sed -i "s/$X/$X/g" f; sed -i s/1/2/ f; server')
    assert process.files.read("f").text == "a 2\n"
