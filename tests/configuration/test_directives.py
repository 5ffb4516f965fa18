"""Lines of words, as Redis reads its files: quotes, comments, repetition, files that are included."""

from pathlib import Path

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st

from splitbrain.configuration.diagnostics import Place
from splitbrain.configuration.formats.directives import (
    MOST_DIRECTIVES,
    MOST_INCLUDED,
    options,
    overlay,
    read_directives,
    split,
)
from splitbrain.configuration.settings import Document, Setting
from splitbrain.configuration.sources import Source
from splitbrain.configuration.workspace import Siblings, Workspace
from splitbrain.errors import ConfigurationError


def read(text: str) -> Document:
    return read_directives(Source("redis.conf", text))


@pytest.mark.parametrize(
    ("line", "words"),
    [
        ("save 900 1", ["save", "900", "1"]),
        ('  save\t""  ', ["save", ""]),
        ('dir "/var/my data"', ["dir", "/var/my data"]),
        (r'a "x\x41\n\"y\q"', ["a", 'xA\n"yq']),
        (r"a 'x\'y\n'", ["a", r"x'y\n"]),
        ('a b"c d"', ["a", "bc d"]),
        ("a # b", ["a", "#", "b"]),
        ("a\v", ["a\v"]),
        (r'a "\x4"', ["a", "x4"]),
        ("", []),
        ('a "b', None),
        ("a 'b", None),
        ('a "b"c', None),
        ("a 'b'\"c\"", None),
        ('a "b\\', None),
        ('a "', None),
    ],
)
def test_words_are_those_of_sdssplitargs(line, words):
    assert split(line) == words


@pytest.mark.release
@given(st.lists(st.text(max_size=6), max_size=5))
@example(["\\", '"', "'", "\\'"])
def test_words_quoted_as_redis_does_are_read_back(words):
    """`sdscatrepr` quotes a word, and escapes quotes and backslashes in it."""
    quoted = ['"' + word.replace("\\", r"\\").replace('"', r"\"") + '"' for word in words]
    assert split(" ".join(quoted)) == words


def test_each_directive_has_its_location_and_the_last_of_a_name_counts():
    document = read("# a comment\n\n  SAVE 900 1\r\nsave 60 100\nport 1\nport 2\nappendonly\n")
    assert [(one.name, one.value) for one in document.directives] == [
        ("save", ("900", "1")),
        ("save", ("60", "100")),
        ("port", "1"),
        ("port", "2"),
        ("appendonly", None),
    ]
    assert document.directives[0].place == Place("redis.conf", 3, 3)
    assert document.settings["port"].value == "2"


@pytest.mark.ci
@pytest.mark.parametrize(
    ("text", "said"),
    [
        ('port 1\nrequirepass "a', "redis.conf:2: unbalanced quotes"),
        ("a\0b", "redis.conf:1: unbalanced quotes"),
        ("a\n" * (MOST_DIRECTIVES + 1), f"redis.conf:{MOST_DIRECTIVES + 1}: more than"),
    ],
)
def test_a_bad_file_is_refused_with_its_location(text, said):
    with pytest.raises(ConfigurationError, match=said):
        read(text)


def test_directives_of_a_group_have_two_words_for_a_name():
    (one,) = read("SENTINEL Monitor mymaster 10.0.0.1 6379 2").directives
    assert one.name == "sentinel monitor" and one.value == ("mymaster", "10.0.0.1", "6379", "2")


def read_in(folder: Path, name="redis.conf") -> Document:
    source = Source(str(folder / name), (folder / name).read_text())
    return read_directives(source, Siblings(Workspace(folder), source.place()))


def test_an_included_file_stands_where_it_is_included(tmp_path):
    (tmp_path / "redis.conf").write_text(
        "port 1\ninclude common.conf\ninclude conf.d/*.conf\nport 4\n"
    )
    (tmp_path / "common.conf").write_text("port 2\nsave 1 1\n")
    (tmp_path / "conf.d").mkdir()
    (tmp_path / "conf.d" / ".hidden.conf").write_text("port 9\n")
    (tmp_path / "conf.d" / "a.conf").write_text("port 3\n")
    document = read_in(tmp_path)
    assert [one.text for one in document.directives] == ["1", "2", "[1, 1]", "3", "4"]
    assert document.directives[1].place.file == str(tmp_path / "common.conf")


@pytest.mark.parametrize(
    "name", ["/etc/redis/common.conf", "absent.conf", "absent/*.conf", "*.inc"]
)
def test_a_file_that_is_not_here_stays_an_include(tmp_path, name):
    (tmp_path / "redis.conf").write_text(f"include {name}\n")
    assert read_in(tmp_path).settings["include"].value == name


def test_files_that_include_each_other_are_refused(tmp_path):
    (tmp_path / "redis.conf").write_text("include redis.conf\ninclude redis.conf\n")
    with pytest.raises(ConfigurationError, match=f"more than {MOST_INCLUDED} files included"):
        read_in(tmp_path)


def test_options_of_the_command_lie_over_the_file():
    command = ["redis-server", "redis.conf", "--port", "2", "--save", "", "--sentinel", "--a b c"]
    words = [Setting("command", word, Place("compose.yml", 7)) for word in command]
    document = overlay(read("port 1\n"), tuple(options(words)))
    assert {name: one.value for name, one in document.settings.items()} == {
        "port": "2",
        "save": "",
        "sentinel": None,
        "a": ("b", "c"),
    }
    assert document.settings["port"].place == Place("compose.yml", 7)
    assert [one.text for one in document.directives if one.name == "port"] == ["1", "2"]


PIECES = st.sampled_from(
    ['"', "'", "\\", "\n", " ", "\t", "\r\n", "#", "port", "include ", "any.conf", "*", "\\x0", "1"]
)


@pytest.mark.ci
@settings(max_examples=150)
@given(st.text(max_size=40) | st.lists(PIECES, max_size=40).map("".join))
def test_any_file_is_read_or_refused(tmp_path_factory, text):
    path = tmp_path_factory.getbasetemp() / "directives" / "any.conf"
    path.parent.mkdir(exist_ok=True)
    path.write_text(text, encoding="utf-8")
    try:
        document = read_in(path.parent, path.name)
    except ConfigurationError as refused:
        assert "any.conf" in str(refused) and str(refused).replace("\n", "").isprintable()
    else:
        assert all(
            name.isprintable() and one.text.isprintable() for name, one in document.settings.items()
        )


def test_a_generated_line_keeps_its_origin_and_missing_variables():
    places = (Place("start.sh", 4), Place("start.sh", 9))
    source = Source("start.sh", "port 1\nsave ${SAVE}", places=places, missing={2: ("SAVE",)})
    port, save = read_directives(source).directives
    assert (port.place, save.place) == places
    assert (port.missing, save.missing) == ((), ("SAVE",))


def test_an_option_is_unresolved_if_one_of_its_words_is():
    place = Place("compose.yml", 1)
    (save,) = options([Setting("", "--save", place), Setting("", "${S}", place, ("S",))])
    assert save.missing == ("S",)
