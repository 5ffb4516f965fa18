"""Output gives the same result however it is pasted."""

import re
from textwrap import indent

import pytest

from tests.support.systems import with_unread
from tests.systems.replies import OUTPUT, real, state_of

SAMPLES = sorted([*OUTPUT.iterdir(), *OUTPUT.with_name("incidents").iterdir()])
PROMPTS = (
    *("$ ", "# ", "% ", "> ", "$", "bash-4.4$ ", "root@h1:~# ", "[root@h1 etc]# ", "[me@h1 ~]$"),
    *("/ # ", "/opt/app $ ", "I have no name!@db-0:/$ ", "me@mac ~ % ", "(venv) me@h1:~/a b$ "),
    *("\u279c  ~ ", "~/src \u276f ", "PS C:\\Users\\me> ", "C:\\>", "rs0:PRIMARY> ", "h1:~ # "),
    *("rs0 [direct: secondary] test> ", "core@h1 ~ $ ", "[12:30:01] me@h1 $ ", "sudo ", ""),
)
PROSE = (
    "Hi, after the upgrade to 3.5.9 we see this on node-1:",
    "here is what the second node says",
    "Error output:",
    '"status" on the second server',
    "It said No cluster leader yesterday.  Any ideas?",
    "Hello, again, all",
    "- The state, as requested",
    "1) restart the first server",
    *("*Status*", "_status_", "*node 2:*", "- **etcd1**", "1. Status", "![image](a.png)"),
    *("### Output", "**node 2**", "10.0.0.1:", "=== h1 ===", "Thanks!", "\u96c6\u7fa4\u72b6\u6001"),
)


def quoted(text, mark="> "):
    return indent(text, mark, lambda line: True)


def prompted(prompt):
    return lambda text: f"{prompt}tool --ask=1 \\\n  --now=1\n{text}\n{prompt}exit -n\n"


WRAPPINGS = {
    **{prompt: prompted(prompt) for prompt in PROMPTS},
    **{line: lambda text, line=line: f"{line}\n{text}\n{line}\n" for line in PROSE},
    "fence": lambda text: f"```console\n{text}\n```\n",
    "tildes": lambda text: f"~~~\n{text}\n~~~\n",
    "backticks": lambda text: f"`{text.rstrip()}`\n",
    "html": lambda text: f"<details>\n<pre>{text}</pre>\n</details>\n",
    "quote": quoted,
    "nested quote": lambda text: quoted(quoted(text)),
    "indented": lambda text: f"Output:\n\n{quoted(text, '    ')}",
    "indented below a label": lambda text: f"Output:\n{quoted(text, '    ')}",
    "colours": lambda text: re.sub(r"\w+", "\x1b[1;32m\\g<0>\x1b[0m", text),
    "terminal": lambda text: "\x1b]0;me@h1\a" + text.replace("\n", "  \r\r\n"),
    "no-break spaces": lambda text: text.replace(" ", "\xa0"),
    "no last newline": lambda text: re.sub(r"(?<=[}\]])\Z", "[root@h1 ~]# ", text),
    "script": lambda text: f"docker run --rm tools ask\n{text}",
    "all": lambda text: quoted(f"{PROSE[0]}\n\n```\n\x1b[32mme@h1\x1b[0m:~$ ask\n{text}\n```\n"),
}


def result(path, text, named=True):
    """All that decides a report, without line numbers."""
    path.write_bytes(text.encode())
    rows, unread = with_unread(path if named else path.parent)
    checks = [
        (c.spec.model, c.values, c.spec.single, c.spec.health) for r in rows for c in r.checks
    ]
    found = checks, [(row.problems, row.warnings) for row in rows], unread
    return re.sub(rf"(?:line=|column=|{path.name}:)\d+", "", repr(found))


@pytest.mark.release
@pytest.mark.parametrize("sample", SAMPLES, ids=lambda path: path.stem)
def test_no_wrapping_changes_the_result(tmp_path, sample):
    text, path = sample.read_text(encoding="utf-8"), tmp_path / "out"
    clean = result(path, text)
    assert [name for name, wrap in WRAPPINGS.items() if result(path, wrap(text)) != clean] == []
    assert result(path, WRAPPINGS["all"](text), False) == result(path, text, False)
    markdown = path.with_suffix(".md")
    assert result(markdown, WRAPPINGS["all"](text)).replace("out.md'", "out'") == clean


@pytest.mark.parametrize(
    "line",
    [
        "...",
        "curl: (7) Failed to connect to h2",
        "2026-01-01 10:00:00 W | lost the connection to a peer",
        "db-2   0/1   CrashLoopBackOff",
    ],
)
@pytest.mark.parametrize(
    ("healthy", "broken"),
    [
        ("etcd-healthy", "etcd-no-leader"),
        ("consul-healthy-table", "consul-no-leader-table"),
        ("opensearch-healthy", "opensearch-no-master"),
        ("sentinel-healthy", "sentinel-master-down"),
    ],
)
def test_an_unread_line_prevents_holds_but_hides_no_outage(tmp_path, healthy, broken, line):
    path = tmp_path / "out.txt"
    path.write_text(f"$ ask\n{line}\n$ ask\n{real(healthy)}")
    (row,), _ = with_unread(path)
    assert not row.checks and row.problems[0].location.line == 2
    path.write_text(f"$ ask\n{line}\n$ ask\n{real(broken)}")
    assert "no-leader" in state_of(path)


@pytest.mark.parametrize("text", ["ID  LEADER\n1  true\n", f"{real('etcd-healthy')}...\n"])
def test_a_paste_is_not_to_be_excluded(tmp_path, command, text):
    (tmp_path / "out.txt").write_text(text)
    assert command("audit", tmp_path / "out.txt") == 10 and "exclude" not in command.out
