"""Reading settings from YAML: every way of nesting them, and the errors for a bad file."""

import io
import re
from pathlib import Path

import pytest
import yaml
from attrs import evolve
from hypothesis import given, settings
from hypothesis import strategies as st

from splitbrain.cli.options.model_options import choose
from splitbrain.configuration import foreign
from splitbrain.configuration.conclusions import Configuration, Reader
from splitbrain.configuration.diagnostics import InputError, Place
from splitbrain.configuration.formats.yaml_format import MOST_SETTINGS, flatten, parse
from splitbrain.configuration.settings import (
    Document,
    Setting,
    boolean,
    integer,
    items,
    merge,
    require_variables,
)
from splitbrain.configuration.sources import MOST_BYTES
from splitbrain.configuration.versions import Evidence, possible
from splitbrain.errors import ConfigurationError, UsageError
from splitbrain.spec.releases import EVER
from splitbrain.systems.elasticsearch.spec import SYSTEM as ELASTICSEARCH
from tests.support.systems import SYSTEMS, configured, read_documents

#: A system that knows every name, so that any text can be looked at.
SYSTEM = Reader(
    "System", "system.yml", lambda name: True, lambda documents, given: Configuration({}, {})
)
#: One whose files Java reads.
JAVA_SYSTEM = evolve(SYSTEM, file="system.properties", format="properties")


def read(text: str, file: str = "es.yml", **environ: str) -> Document:
    return flatten(file, text, parse(file, text), environ)


def read_file(path: Path | str) -> Document:
    (document,) = read_documents([str(path)], SYSTEM, {})
    return document


def values(text: str, **environ: str) -> dict[str, object]:
    return {name: setting.value for name, setting in read(text, **environ).settings.items()}


def refusal(text: str, **environ: str) -> str:
    with pytest.raises(ConfigurationError) as refused:
        read(text, **environ)
    return str(refused.value)


def setting(value: str | tuple[str, ...] | None, name: str = "a.b", line: int = 3) -> Setting:
    return Setting(name, value, Place("es.yml", line))


# --- nesting

words = st.text("abcxyz_", min_size=1, max_size=4)
texts = st.text("abc019 :#-,'\"", max_size=8)
leaves = texts | st.lists(texts, max_size=3)
trees = st.dictionaries(
    words,
    st.recursive(leaves, lambda below: st.dictionaries(words, below, min_size=1, max_size=3)),
    max_size=4,
)


def flat(tree: dict, prefix: str = "") -> dict[str, object]:
    found: dict[str, object] = {}
    for key, value in tree.items():
        found |= (
            flat(value, f"{prefix}{key}.") if isinstance(value, dict) else {prefix + key: value}
        )
    return found


def mixed(data: st.DataObject, tree: dict) -> dict:
    """The same tree with the names of some levels joined by dots."""
    shown: dict[str, object] = {}
    for key, value in tree.items():
        if not isinstance(value, dict):
            shown[key] = value
        elif data.draw(st.booleans()):
            shown |= {f"{key}.{name}": below for name, below in mixed(data, value).items()}
        else:
            shown[key] = mixed(data, value)
    return shown


@pytest.mark.release
@settings(deadline=None, max_examples=60)
@given(trees, st.booleans(), st.data())
def test_flat_nested_and_mixed_files_hold_the_same_settings(tree, flow, data):
    expected = {
        name: tuple(value) if isinstance(value, list) else value
        for name, value in flat(tree).items()
    }
    for shape in (tree, flat(tree), mixed(data, tree)):
        text = yaml.safe_dump(shape, default_flow_style=flow, sort_keys=False)
        assert values(text) == expected


def test_mixed_nesting_as_people_write_it():
    text = "discovery:\n  zen:\n    ping.unicast.hosts: [a, b]\n  zen.fd.ping_timeout: 3s\n"
    document = read(text)
    assert document.settings["discovery.zen.ping.unicast.hosts"] == Setting(
        "discovery.zen.ping.unicast.hosts", ("a", "b"), Place("es.yml", 3, 5)
    )
    assert str(document.settings["discovery.zen.fd.ping_timeout"].place) == "es.yml:4"


@pytest.mark.parametrize("text", ["", "# only\n  # comments\n", "---\n", "{}", "\ufeff# BOM\n"])
def test_a_file_without_settings(tmp_path, text):
    path = tmp_path / "empty.yml"
    path.write_text(text, encoding="utf-8")
    document = flatten(
        "x", path.read_text("utf-8-sig"), parse("x", path.read_text("utf-8-sig")), {}
    )
    assert document == Document("x", {})


@pytest.mark.parametrize(
    "text", ["no", "yes", "09300", "1_0", "0x10", "2001-12-14", "1:30", "1e3", "True", "'~'"]
)
def test_values_stay_the_text_of_the_file(text):
    assert values(f"a.b: {text}") == {"a.b": text.strip("'")}


def test_a_name_without_a_value_is_kept_as_none():
    text = "discovery:\n  # zen.fd.ping_timeout: 3s\nnode: ~\npath: {}\n"
    assert values(text) == {"discovery": None, "node": None, "path": None}


def test_elements_that_are_no_plain_values_are_numbered():
    assert values("a:\n  - b: 1\n  - [2, 3]\n") == {"a.0.b": "1", "a.1": ("2", "3")}


def test_an_alias_stands_for_its_anchor():
    assert values("a: &x {b: 1}\nc: *x\n") == {"a.b": "1", "c.b": "1"}


# --- invalid input


@pytest.mark.parametrize(
    ("text", "lines"),
    [
        ("a.b: 1\na.b: 2\n", (1, 2)),
        ("a.b: 1\n\na:\n  b: 1\n", (1, 4)),
        ("a:\n  b.c: 1\na.b:\n  c: 1\n", (2, 4)),
    ],
)
def test_a_setting_given_twice_names_both_lines(text, lines):
    said = refusal(text)
    name = "a.b.c" if "c" in text else "a.b"
    assert said.startswith(
        f"es.yml:{lines[1]}: {name} is given twice, here and at es.yml:{lines[0]};"
    )


@pytest.mark.parametrize(
    ("text", "said"),
    [
        ("a: 1\nb: [1, 2\nc: 3\n", "es.yml:3:2: not valid YAML: while parsing a flow sequence, "),
        ("a: 1\n\tb: 2\n", "es.yml:2:1: not valid YAML: while scanning"),
        ("a: b: c\n", "es.yml:1:5: not valid YAML: mapping values are not allowed"),
        ("a: 1\nb: x\x07y\n", "es.yml:2:5: not valid YAML: the character U+0007 is not allowed"),
        ("a: 1\nb: [${X}]\n", "es.yml:2:6: not valid YAML: while parsing a flow sequence, "),
        ("a: 1\r\rb: [${X\r", "es.yml:3:6: not valid YAML: while parsing a flow sequence, "),
        ("a: *x\n", "es.yml:1:4: not valid YAML: found undefined alias"),
        (
            "- a\n- b\n",
            "es.yml:1: the file should consist of settings (name: value), not of a list",
        ),
        (
            "\nhello\n",
            "es.yml:2: the file should consist of settings (name: value), not of a single",
        ),
        ("a: 1\n---\nb: 2\n", "es.yml:3: a second YAML document begins here; one file"),
        ("? [a, b]\n: 1\n", "es.yml:1: a setting name must be a plain string"),
        ("a: 1\n~: 2\n", "es.yml:2: a setting name must be a plain string"),
        ("a: &x {b: 1}\nc:\n  <<: *x\n", "es.yml:3: merge keys (<<) are not read; write"),
        ("a: &x\n  b: *x\n", "es.yml:2: a.b contains itself through an alias"),
        ("a: &x\n  - b: 1\n  - *x\n", "es.yml:1: a.1 contains itself through an alias"),
        ("a:\n  - b\n  -\n", "es.yml:3: an element of a has no value"),
    ],
)
def test_a_bad_file_is_refused_with_its_location(text, said):
    with pytest.raises(InputError) as refused:
        read(text)
    problem = refused.value.diagnostic
    with_column = f"{problem.location}:{problem.location.column}: {problem.text}"
    assert str(problem).startswith(said) or with_column.startswith(said)


def test_a_name_to_substitute_inside_brackets_needs_quotes():
    assert refusal("a: [${X}]\n").endswith("; inside brackets ${NAME} must be quoted")
    assert "quotes" not in refusal("a: [b\nc: ${X}\nd: 1\n")


@pytest.mark.ci
def test_aliases_that_unfold_without_end_are_refused():
    levels = [f"l{n}: &l{n} {{a: *l{n - 1}, b: *l{n - 1}}}" for n in range(1, 40)]
    said = refusal("\n".join(["l0: &l0 {a: {}, b: {}}", *levels]))
    assert said == f"es.yml:1: more than {MOST_SETTINGS} settings"


def test_deep_nesting_is_refused():
    for text in ("a: " + "[" * 2000, "- " * 100_000, "{a: " * 100_000):
        assert re.match(r"es.yml:1: .*(nested too deeply|nesting depth)", refusal(text))


def test_unreadable_files_are_named(tmp_path):
    with pytest.raises(UsageError, match=r"missing\.yml: cannot be read: there is no such file"):
        read_file(tmp_path / "missing.yml")
    with pytest.raises(ConfigurationError, match="no node of ZooKeeper was found"):
        configured("zab", tmp_path)
    with pytest.raises(UsageError, match=r"a\\x00b: cannot be read"):
        read_file("a\0b")
    with pytest.raises(ConfigurationError, match="/dev/zero:1: the file is larger than the limit"):
        read_file("/dev/zero")
    latin = tmp_path / "latin.yml"
    latin.write_bytes("a: 1\nb: für\n".encode("latin-1"))
    with pytest.raises(
        ConfigurationError, match=r"latin\.yml:2: not UTF-8 \(byte 0xfc\)"
    ) as refused:
        read_file(latin)
    assert refused.value.exit_code == 10
    latin.write_text("a: 1", "utf-16")
    with pytest.raises(ConfigurationError, match="this is UTF-16; save the file as UTF-8"):
        read_file(latin)


def test_an_answer_that_a_shell_of_windows_wrote(tmp_path):
    (answer := tmp_path / "nodes.json").write_text('{"a": "für"}', "utf-16")
    assert read_file(answer).settings["a"].value == "für"
    answer.write_bytes(b"\xff\xfea")
    with pytest.raises(ConfigurationError, match=r"nodes.json:1: not UTF-8 \(byte 0x61\)"):
        read_file(answer)


@pytest.mark.ci
def test_a_large_file_is_refused_before_it_is_read(tmp_path):
    path = tmp_path / "large.yml"
    path.write_text(" " * (MOST_BYTES + 1))
    with pytest.raises(ConfigurationError, match="larger than"):
        read_file(path)


#: Fragments of configuration files, chosen so that mutations reach every branch of the readers.
PIECES = st.sampled_from(
    [
        *(
            "a",
            "b.c",
            ": ",
            ":",
            "- ",
            "[",
            "]",
            "{",
            "}",
            ", ",
            "\n",
            "\n  ",
            "\t",
            " # ",
            "'",
            '"',
        ),
        *("${", "${A}", "${A:", "}", "{{", "}}", "{%", "<%", "=", "-E", "-Des.", "--", "&x", "*x"),
        *(
            "services",
            "image",
            "kind",
            "apiVersion",
            "\\",
            "\\\n",
            "\\u00e9",
            "!",
            "\x1b[2J",
            "\x85",
            "\ufeff",
            "---\n",
            "1",
        ),
    ]
)


@pytest.mark.release
@settings(max_examples=150)
@given(
    st.text(max_size=40) | st.lists(PIECES, max_size=40).map("".join),
    st.sampled_from([SYSTEM, JAVA_SYSTEM]),
)
def test_any_file_is_read_or_refused(tmp_path_factory, text, system):
    path = tmp_path_factory.getbasetemp() / f"any-{system.file}"
    path.write_text(text, encoding="utf-8")
    try:
        (document,) = read_documents([str(path)], system, {})
    except ConfigurationError as refused:
        assert path.name in str(refused) and str(refused).replace("\n", "").isprintable()
    else:
        assert all(
            name.isprintable() and s.text.isprintable() for name, s in document.settings.items()
        )


# --- substitution


def test_substitution_in_values_and_elements():
    text = "a: ${HOST}:${PORT:9300}\nb: ['${HOST}', 'x${NONE:}y']\nc: ${URL:http://h:1}\n"
    assert values(text, HOST="es-1") == {
        "a": "es-1:9300",
        "b": ("es-1", "xy"),
        "c": "http://h:1",
    }


def test_the_environment_comes_before_the_default_and_before_other_settings():
    assert values("n: ${N:2}\nm: ${n}\nk: ${m}\n", N="3", m="7") == {"n": "3", "m": "3", "k": "7"}


def test_a_setting_without_a_value_gives_none_to_others():
    assert values("n: ~\nm: ${n:x}\n") == {"n": None, "m": "x"}


def test_a_default_as_in_a_shell_is_none():
    """A shell would put 2 there, and Elasticsearch -2: nobody knows who reads it first."""
    setting = read("a: ${A:-2}\n").settings["a"]
    assert (setting.value, setting.missing) == ("${A}", ("A",))
    assert values("a: ${A:-2}\n", A="3") == {"a": "3"}


def test_nested_substitution():
    assert values("a: ${A:${B:c}}\nb: x${${WHICH}}\n", WHICH="C", C="1") == {"a": "c", "b": "x1"}


def test_an_open_brace_is_plain_text():
    assert values("a: pass${word\nb: 5$\nc: ${X}-${Y\n", X="1") == {
        "a": "pass${word",
        "b": "5$",
        "c": "1-${Y",
    }


def test_missing_names_matter_where_their_settings_are_used_all_at_once():
    found = read("a: ${A}\nhosts:\n  - one\n  - ${B}-${C}\nn: ${B}\n").settings
    assert found["hosts"].value == ("one", "${B}-${C}") and found["hosts"].missing == ("B", "C")
    require_variables([])
    with pytest.raises(ConfigurationError) as refused:
        require_variables([found["hosts"], found["n"]])
    assert str(refused.value) == (
        "es.yml:2: the verdict depends on the environment variables B (hosts, es.yml:2),"
        " C (hosts, es.yml:2):"
        " not set here. Pass the value that the node has, as in B=... splitbrain check ..."
    )


@pytest.mark.parametrize("name", [system.models[0].name for system in SYSTEMS])
def test_every_reader_refuses_a_huge_number(name, tmp_path):
    (tmp_path / "any.txt").write_text(f"a\nb {'9' * 5000}\n")
    with pytest.raises(ConfigurationError, match=r"any\.txt:2: a number of 5,000 digits"):
        choose(name, (str(tmp_path / "any.txt"),), None, (), (), False)


@pytest.mark.ci
def test_substitution_is_bounded():
    doubling = "\n".join(
        ["a0: xxxxxxxxxx", *(f"a{n}: '${{a{n - 1}}}${{a{n - 1}}}'" for n in range(1, 41))]
    )
    assert "nests variables too deeply" in refusal(doubling)
    assert "nests variables too deeply" in refusal("a: " + "${" * 2000 + "}" * 2000)
    many = read("a: '" + "${b}" * 50_000 + "'\nb: c").settings["a"].value
    assert many == "c" * 50_000


def test_an_empty_variable_is_set():
    assert values("a: ${EMPTY}", EMPTY="") == {"a": ""}


@pytest.mark.parametrize(
    ("text", "environ"),
    [("a: ${X}", {"X": "1${X}"}), ("a: ${X}", {"X": "${Y}", "Y": "${X}"}), ("X: ${X}", {})],
)
def test_a_circle_of_names_is_refused(text, environ):
    assert refusal(text, **environ).endswith("refers to itself through ${X}")


# --- types


def test_integer():
    assert [integer(setting(text)) for text in ("2", "-1", "+3", "007")] == [2, -1, 3, 7]
    for text in ("two", "2.0", "1_0", "0x2", "", "٢", "9" * 5000, ("2",), None):
        with pytest.raises(ConfigurationError, match=r"^es\.yml:3: a\.b .*an integer, such as"):
            integer(setting(text))


def test_boolean():
    assert [boolean(setting(text)) for text in ("true", "Yes", "on", "1")] == [True] * 4
    assert [boolean(setting(text)) for text in ("false", "no", "OFF", "0")] == [False] * 4
    with pytest.raises(ConfigurationError, match=r"^es\.yml:3: a\.b is 'maybe'; .* true or false$"):
        boolean(setting("maybe"))
    with pytest.raises(ConfigurationError, match=r"is the list \[true\]; it should be true or"):
        boolean(setting(("true",)))


def test_items():
    assert items(setting(" a, b:1 ,,c,")) == items(setting(("a ", "b:1", "c"))) == ("a", "b:1", "c")
    assert items(setting("")) == items(setting(())) == ()
    with pytest.raises(ConfigurationError, match=r"^es\.yml:3: a\.b has no value; it should be"):
        items(setting(None))


# --- several files


def test_merge_takes_the_shared_settings_and_leaves_the_others():
    first = read("n: 2\nname: x\n", "n1.yml")
    second = read("name: y\nn: '02'\nm: 1\n", "n2.yml")
    merged = merge([first, second], {"n": integer, "m": integer, "k": integer})
    assert merged == {"n": first.settings["n"], "m": second.settings["m"]}


def test_a_contradiction_names_both_locations_and_values():
    first = read("n: 2\n", "n1.yml")
    second = read("a: 0\nn: 1\n", "n2.yml")
    with pytest.raises(ConfigurationError) as refused:
        merge([first, second], {"n": integer})
    assert str(refused.value) == (
        "n is 2 at n1.yml:1 but 1 at n2.yml:2; it must be the same in every file"
    )


# --- sources and other formats


def documents(*names: str | Path) -> tuple[Document, ...]:
    return read_documents([str(name) for name in names], SYSTEM, {"V": "7"})


def test_the_path_is_shown_as_it_was_given(tmp_path, monkeypatch):
    (tmp_path / "elasticsearch.yml").write_text("\n\na: 1\n")
    monkeypatch.chdir(tmp_path)
    assert str(read_file("elasticsearch.yml").settings["a"].place) == "elasticsearch.yml:3"


def test_a_directory_holds_one_file_per_node(tmp_path):
    for name in ("b.yml", "a.yaml", "notes.txt"):
        (tmp_path / name).write_text("a: 1")
    assert [Path(d.file).name for d in documents(tmp_path)] == ["a.yaml", "b.yml"]
    for name in ("n1", "n2"):
        (tmp_path / name).mkdir()
        (tmp_path / name / "system.yml").write_text("a: 1")
    assert [Path(d.file).parent.name for d in documents(tmp_path)] == ["n1", "n2"]
    (tmp_path / "system.yml").write_text("a: 1")
    assert [Path(d.file).name for d in documents(tmp_path)] == ["system.yml"]


def test_standard_input(monkeypatch):
    monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(b"\na: 1\n")))
    (document,) = documents("-")
    assert str(document.settings["a"].place) == "standard input:2"


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("a.b=1\n# c=2\nexport D = '3'\n", {"a.b": ("1", ""), "D": ("3", "")}),
        ("a=1\na=${V}", {"a": ("7", "")}),
        ("bin/run -d -Ea.b=1 \\\n  -E c=2,3", {"a.b": ("1", "-E"), "c": ("2,3", "-E")}),
        ("-Des.a.b=1 -Dfile.encoding=x", {"a.b": ("1", "-Des."), "file.encoding": ("x", "-D")}),
        ('docker run -e "a.b=1" --env c=2 image:6', {"a.b": ("1", ""), "c": ("2", "")}),
        ('OPTS="-Xmx1g -Des.a=1 --b=2"', {"a": ("1", "-Des."), "b": ("2", "--")}),
    ],
)
def test_lines(tmp_path, text, expected):
    path = tmp_path / "lines"
    path.write_text(text)
    (document,) = documents(path)
    assert {n: (s.value, s.form) for n, s in document.settings.items()} == expected
    assert document.format == "lines"


def test_lines_that_are_no_settings_are_variables_for_the_other_files(tmp_path):
    system = evolve(SYSTEM, knows=lambda name: "." in name)
    (tmp_path / ".env").write_text("SIZE=2\nV=3")
    (tmp_path / "a.yml").write_text("a.b: ${SIZE}-${V}")
    names = [str(tmp_path / "a.yml"), str(tmp_path / ".env")]
    (document,) = read_documents(names, system, {"V": "7"})
    assert document.settings["a.b"].value == "2-7"
    with pytest.raises(ConfigurationError, match=r"no setting of System in this file \(SIZE, V\)"):
        read_documents(names[1:], system, {})


def test_an_option_is_its_own_text_and_may_not_be_repeated():
    (document,) = documents("-Ea.b=1")
    assert (
        document.settings["a.b"].value == "1"
        and str(document.settings["a.b"].place) == "--config:1"
    )
    with pytest.raises(
        ConfigurationError, match="a is given twice, at --config:1 and at --config:1"
    ):
        documents("-Ea=1 -Ea=2")


@pytest.mark.parametrize(
    ("line", "right"),
    [
        ("a=1", "separate the name and its value with a colon and a space"),
        ("a:1", "separate the name and its value with a colon and a space"),
        ('a: "b", "c"', "a list needs brackets"),
        ("\ta: 1", "lines are indented with spaces, not with tabs"),
        ("a: [b，c：“d”, {]", "the line has ， where YAML needs ,"),
        ("a: *secret*", "a value that begins with * must be quoted"),
        ("a: @MASTER@", "unresolved placeholder: render the template first"),
    ],
)
def test_yaml_errors_suggest_a_correction(line, right):
    said = refusal(f"b: 1\n{line}\nc: 2\n")
    assert said.startswith("es.yml:2:") and said.endswith(f"; {right}")


@pytest.mark.parametrize(
    ("text", "said"),
    [
        ("# a\u00a0b\nb:\u00a01\nc: 2\nd: 3\n", "; line 2 has U+00A0 where YAML needs a space"),
        ("b: 1\n\u00a0c: 2\n", "es.yml:2: this name contains U+00A0"),
        ("b: 1\nc\u200b: 2\n", "contains U+200B, which is not white space in YAML"),
    ],
)
def test_a_character_that_only_looks_like_a_blank_is_named(text, said):
    assert said in refusal(text)


@pytest.mark.parametrize(
    ("text", "kind"),
    [
        ("a: 1 # {{ managed }}", None),
        ("a: {{ x }}", "a Jinja template (Ansible, Salt)"),
        ("a: {{ x | default('y') }}", "a Jinja template (Ansible, Salt)"),
        ("{% if x %}\na: 1\n{% endif %}", "a Jinja template (Ansible, Salt)"),
        ("a: {{ .Values.x }}", "a Go template (Helm, confd)"),
        ('a: {{- include "x" . }}', "a Go template (Helm, confd)"),
        ("a: <%= x %>", "an ERB template (Puppet, Chef, Rails)"),
    ],
)
def test_templates(text, kind):
    assert foreign.template(text) == kind


@pytest.mark.parametrize(
    ("text", "kind"),
    [
        ("<!DOCTYPE html>\n<html>", "a web page: save the raw file"),
        ("#!/bin/sh\ncat", "a script"),
        ("FROM elasticsearch:6\nRUN ls\n", "a Dockerfile"),
        ("[network]\nhost = 'x'\n", "a TOML or INI file"),
        ("es:\n  image: x\n  ports: [1]\n", "a docker-compose file"),
        ("- hosts: all\n  roles: [es]\n", "an Ansible playbook"),
        ("es_version: 6\nes_heap_size: 1g\n", "variables of an Ansible role"),
        ("elasticsearch.hosts: [a]\nserver.port: 1\n", "kibana.yml"),
        ("http.host: x\npath.config: y\n", "logstash.yml"),
        ("searchguard:\n  dynamic:\n    authc: {}\n", "a Search Guard file"),
        ("cluster.name: x\nnetwork.host: y\n", None),
    ],
)
def test_files_of_other_programs(text, kind):
    lookalikes = ELASTICSEARCH.vocabulary.lookalikes
    assert (foreign.text(text) or foreign.nodes(parse("x", text), lookalikes)) == kind


def test_control_characters_do_not_reach_the_terminal():
    (name,) = read('"\\e[2J\\u202e": 1').settings
    assert name == "\\x1b[2J\\u202e"
    assert str(read("a: '\\t\\x1b'").settings["a"].text).isprintable()


@pytest.mark.ci
def test_versions():
    releases = {"old": ((0,), (2,)), "new": ((2,), (7,))}
    early, late = Evidence("a", (((0,), (1, 5)),)), Evidence("b", (((2, 4), EVER),))
    assert possible(releases, []) == ("old", "new")
    assert possible(releases, [early]) == ("old",)
    assert possible(releases, [late]) == ("new",)
    assert possible(releases, [early, late]) == ()
