"""Java's `.properties` files: read as Java reads them, with the place of each name."""

import random
import shutil
import subprocess

import pytest
from attrs import evolve

from splitbrain.configuration.conclusions import Configuration, Reader
from splitbrain.configuration.formats.properties_format import entries
from splitbrain.configuration.formats.yaml_format import MOST_SETTINGS
from splitbrain.errors import ConfigurationError
from tests.support.systems import inventory, read_documents, write

SYSTEM = Reader(
    "ZooKeeper",
    "zoo.cfg",
    lambda name: "." in name,
    lambda documents, given: Configuration({}, {}),
    format="properties",
)

#: Each text with what Java 17 makes of it.
TEXTS = {
    "a=1\nb:2\nc 3\nd = 4 \ne\n": {"a": "1", "b": "2", "c": "3", "d": "4 ", "e": ""},
    "a = = 1": {"a": "= 1"},
    "# a=1\n  ! b=2\na=1 # no comment": {"a": "1 # no comment"},
    "a=1\na=2": {"a": "2"},
    "a=1,\\\n   2,\\\r\n\t3\nb=4": {"a": "1,2,3", "b": "4"},
    "a=1\\\n# 2\nb=3": {"a": "1# 2", "b": "3"},
    "a=1\\\\\nb=2": {"a": "1\\", "b": "2"},
    "a=1\\\n\nb=2": {"a": "1", "b": "2"},
    "\\\n#a=1\n": {},
    "a\\ b\\:c=\\u0041\\t\\q": {"a b:c": "A\tq"},
    "a=1\x0bb=2\x85c=3": {"a": "1\x0bb=2\x85c=3"},
    "a='1'": {"a": "'1'"},
    "\ufeffa=1": {"\ufeffa": "1"},
}


def read(text: str) -> dict[str, str]:
    return {entry.name: entry.text for entry in entries("a.properties", text)}


@pytest.mark.parametrize("text", TEXTS)
def test_a_text_is_read_as_java_reads_it(text):
    assert read(text) == TEXTS[text]


JAVA = """
import java.io.*; import java.nio.file.*; import java.util.*;
public class Load { public static void main(String[] files) throws Exception {
  for (String line : Files.readAllLines(Path.of(files[0]))) {
    Properties found = new Properties();
    StringBuilder out = new StringBuilder();
    try {
      found.load(new ByteArrayInputStream(HexFormat.of().parseHex(line)));
      for (String name : new TreeSet<>(found.stringPropertyNames()))
        out.append(hex(name)).append("=").append(hex(found.getProperty(name))).append(" ");
    } catch (IllegalArgumentException malformed) { out.append("refused"); }
    System.out.println(out.toString().trim());
  } }
  static String hex(String text) throws Exception {
    return HexFormat.of().formatHex(text.getBytes("UTF-16BE")); } }
"""


@pytest.mark.release
@pytest.mark.skipif(not shutil.which("javac"), reason="needs a JDK, 17 or later")
def test_java_itself_agrees(tmp_path):
    pieces = ["a", "b.c", "=", ":", " ", "\t", "\f", "\n", "\r", "\r\n", "\\", "\\\n", "#", "!"]
    pieces += [
        "\\u0041",
        "\\u00e",
        "\\n",
        "\\=",
        "\xe9",
        "\x85",
        "\x1c",
        "\x0b",
        "\\\\",
        "1",
        "\xa0",
    ]
    seed = random.randrange(1_000_000)
    numbers = random.Random(seed)
    # A backslash that ends the whole file is left out: Java makes a setting without a name of it.
    texts = [
        "".join(numbers.choices(pieces, k=numbers.randint(1, 14))) + "\n\nz=1"
        for _ in range(20_000)
    ]
    (tmp_path / "texts").write_text("\n".join(text.encode("latin-1").hex() for text in texts))
    (tmp_path / "Load.java").write_text(JAVA)
    command = ["java", "Load.java", "texts"]
    java = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=True)
    for text, expected in zip(texts, java.stdout.splitlines(), strict=True):
        try:
            found = sorted(read(text).items())
        except ConfigurationError:
            assert expected == "refused", (seed, text)
        else:
            assert " ".join(f"{utf_16(n)}={utf_16(v)}" for n, v in found) == expected, (seed, text)


def utf_16(text: str) -> str:
    return text.encode("utf-16be").hex()


def test_each_name_has_its_location():
    found = list(entries("a.properties", "# x\n\n  a=1\\\n2\n\tb=3"))
    assert [(e.place.line, e.place.column) for e in found] == [(3, 3), (5, 2)]


def test_a_character_that_is_not_finished_is_refused():
    with pytest.raises(ConfigurationError, match=r"a\.properties:2: \\u needs four hexadecimal"):
        read("a=1\nb=C:\\users")


@pytest.mark.ci
def test_oversized_input_is_refused_early():
    with pytest.raises(ConfigurationError, match=f"more than {MOST_SETTINGS} settings"):
        read("a=1\n" * (MOST_SETTINGS + 1))
    assert read("a=" + "1\\\n" * 150_000)["a"] == "1" * 150_000


def test_a_file_in_latin_letters_is_read(tmp_path, monkeypatch):
    path = tmp_path / "zoo.cfg"
    path.write_bytes("# für\na.b=é\n".encode("latin-1"))
    (document,) = read_documents([str(path)], SYSTEM, {})
    assert document.settings["a.b"].value == "é"
    path.write_bytes("\ufeffa.b=1".encode())
    with pytest.raises(ConfigurationError, match=r"no setting of ZooKeeper.*\\ufeffa\.b"):
        read_documents([str(path)], evolve(SYSTEM, knows="a.b".__eq__), {})


def test_a_directory_has_a_file_for_each_node(tmp_path):
    for node in "ab":
        (tmp_path / f"{node}.cfg").write_text("a.b=1")
    assert len(read_documents([str(tmp_path)], SYSTEM, {})) == 2


def test_variables_and_templates(tmp_path):
    path = tmp_path / "zoo.cfg"
    path.write_text("a.b={{ id }}\n{% if large %}\nc.d=\n{% endif %}\ne.f=${E}${F:2}")
    (document,) = read_documents([str(path)], SYSTEM, {"E": "1"})
    assert document.settings["e.f"].value == "12"
    assert document.settings["a.b"].missing == ("{{ id }}",)
    assert document.settings["c.d"].missing == ("{% if large %}",)


def test_a_file_that_is_found_is_read(tmp_path):
    write(tmp_path, {"conf/zoo.cfg": "tickTime=2000\nserver.1=a:2888:3888\n"})
    ((_, node),) = inventory(tmp_path).found.nodes
    assert node.document.settings["server.1"].value == "a:2888:3888"
