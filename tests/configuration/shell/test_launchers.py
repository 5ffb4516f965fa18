"""Host scripts, `docker run`, Dockerfiles and systemd units."""

import pytest

from splitbrain.configuration.diagnostics import InputError, UnknownValueError
from splitbrain.configuration.platforms import dockerfile, scripts, systemd
from splitbrain.configuration.platforms.startup import start
from splitbrain.configuration.sources import Source
from splitbrain.configuration.workspace import Workspace
from tests.configuration.shell.harness import PROGRAMS, load, words

WRITES = "cat > /etc/a.yml <<END\nquorum: 2\nname: a\nEND\n"


def started(module, folder, files):
    containers = load(module, folder, files).containers
    return [process for item in containers for process in start(item, Workspace(folder), PROGRAMS)]


@pytest.mark.parametrize(
    ("more", "lines"),
    [
        ("cat >> /etc/a.yml <<END\nvotes: true\nEND\n", [6]),
        ('echo "votes: true" >> /etc/a.yml\n', [5]),
        ("echo votes: true | sudo tee -a /etc/a.yml\n", [5]),
        ("echo votes: true >> /etc/other.yml\n", []),
        ("# cat x >> /etc/a.yml\n", []),
        ("/etc/init.d/a restart\n", []),
    ],
)
def test_appended_lines_are_part_of_the_file(tmp_path, more, lines):
    ((text, workload),) = load(scripts, tmp_path, {"up.sh": WRITES + more}).texts
    assert text.text == "quorum: 2\nname: a\n" + "votes: true\n" * len(lines)
    assert [place.line for place in text.places] == [2, 3, *lines]
    assert (text.name, workload.replicas) == ("/etc/a.yml", None)


@pytest.mark.parametrize(
    "more",
    ['cat "$MORE" >> /etc/a.yml', 'for h in $HOSTS; do echo "$h" >> /etc/a.yml; done', "./tune.sh"],
)
def test_a_file_that_becomes_unknown_is_a_problem(tmp_path, more):
    found = load(scripts, tmp_path, {"up.sh": WRITES + more})
    ((text, problem),) = found.problems
    assert not found.texts
    assert text.text.startswith("quorum: 2\n") and problem.location.line == 5


@pytest.mark.parametrize(
    "edit", ["sed -i 's/x/quorum: 1/'", "echo quorum: 1 >>", "sed -i 'N;s/x/quorum: 1/'"]
)
def test_an_edit_of_a_foreign_file_is_a_problem(tmp_path, edit):
    ((text, _),) = load(scripts, tmp_path, {"up.sh": f"{edit} /etc/a.yml"}).problems
    assert text.name == "/etc/a.yml" and "quorum: 1" in text.text


@pytest.mark.parametrize(
    ("line", "value", "missing"),
    [
        ("${Q:-2}", "2", None),
        ("${Q-2}", "2", None),
        ("${GIVEN:-2}", "3", None),
        ("${EMPTY:-2}", "2", None),
        ("$Q", "${Q}", ("Q",)),
        ("${ABOVE:-2}", "1", None),
        ("${READ:-2}", "${READ}", ("READ",)),
        ("\\${Q:2}", "${Q:2}", None),
    ],
)
def test_variables_in_a_here_document(tmp_path, line, value, missing):
    script = f"ABOVE=1\nread -r READ\ncat > a.yml <<EOF\nquorum: {line}\nEOF\n"
    ((text, _),) = load(scripts, tmp_path, {"up.sh": script}, GIVEN="3", EMPTY="").texts
    assert (text.text, text.missing.get(1), text.place().line) == (f"quorum: {value}\n", missing, 4)


def test_a_missing_library_may_change_earlier_variables(tmp_path):
    script = "Q=2\n. ./missing.sh\necho quorum: $Q > a.yml\necho name: a >> a.yml"
    ((text, _),) = load(scripts, tmp_path, {"up.sh": script}).texts
    assert text.missing == {1: ("Q",)}


def test_a_piped_manifest_keeps_its_lines(tmp_path):
    ((text, _),) = load(
        scripts, tmp_path, {"up.sh": "kubectl apply -f - <<'E'\na: $b\nc: d\nE"}
    ).texts
    assert (text.text, text.place(2).line) == ("a: $b\nc: d\n", 3)


def test_servers_on_the_host(tmp_path):
    script = 'cd "$(dirname "$0")"; for n in 1 2; do sed s/N/$n/ t > $n.conf; server $n.conf & done'
    found = load(scripts, tmp_path, {"up.sh": script, "t": "id N"})
    assert [p.files.read(p.argv[1].text).text for p in found.processes] == ["id 1", "id 2"]
    assert not found.texts


def test_docker_run(tmp_path):
    script = """for n in 1 2; do
      mkdir -p c$n; echo "id $n" > c$n/a.conf
      docker run -dit --name=n$n -e A=$n --env-file vars -v $(pwd)/c$n:/conf:ro \
        --tmpfs /data example:1 server
    done"""
    _, second = started(scripts, tmp_path, {"up.sh": script, "vars": 'A=0\nB="x"\n'})
    assert (second.workload.aliases, second.workload.replicas.value) == ({"n2"}, "1")
    assert (second.image.value, second.variables) == ("example:1", {"A": "2", "B": '"x"'})
    assert second.files.read("/conf/a.conf").text == "id 2\n"
    assert second.files.storage("/data").kind == "ephemeral"


@pytest.mark.parametrize(
    ("script", "counted"),
    [
        ("for n in $NODES; do docker run --name $n example; done", [False]),
        ("for n in $NODES; do docker run example; done", [False]),
        ('docker run --name a example; [ "$HA" ] && docker run --name b example', [True, False]),
        ("case $1 in up) docker run example;; *) echo usage;; esac", [True]),
        ("up() { docker run example; }; $1", []),
        ("docker service create --replicas 3 example", [True] * 3),
        ("docker service create --replicas 1000000000 example", [False]),
    ],
)
def test_the_number_of_containers(tmp_path, script, counted):
    found = load(scripts, tmp_path, {"up.sh": script})
    assert [bool(item.workload.replicas) for item in found.containers] == counted
    assert counted or found.problems


@pytest.mark.parametrize(
    ("source", "message"),
    [
        ("./link", "not among the files|outside"),
        ("./binary", "not UTF-8|not among"),
        ("conf", "the volume conf"),
    ],
)
def test_unreadable_mounts(tmp_path, source, message):
    (folder := tmp_path / "inner").mkdir()
    (tmp_path / "outside").write_text("quorum 2")
    (folder / "link").symlink_to(tmp_path / "outside")
    (folder / "binary").write_bytes(b"\x89PNG")
    (process,) = started(scripts, folder, {"up.sh": f"docker run -v {source}:/a.conf example"})
    with pytest.raises(InputError, match=message):
        process.files.read("/a.conf")


DOCKERFILE = """ARG TAG=1
FROM other AS tools
COPY <<E /made.conf
made 1
E
FROM example:${TAG} AS base
ENV QUORUM=2 \\
    NAME="a b"
CMD ["dropped"]
FROM base
WORKDIR /app
COPY conf/ ./
COPY --from=tools /made.conf .
COPY --chmod=755 go.sh /usr/local/bin
RUN apk add x && \\
    # a remark
    cat made.conf >> a.conf
ENTRYPOINT ["go.sh"]
"""


def test_a_dockerfile(tmp_path):
    script = 'sed -i "s/Q/$QUORUM/" a.conf\nexec server "$NAME" "$@"'
    files = {"Dockerfile": DOCKERFILE, "go.sh": script, "conf/a.conf": "quorum Q\n"}
    (process,) = started(dockerfile, tmp_path, files)
    assert (process.image.value, words(process), process.unknown) == (
        "example:1",
        ["server", "a b"],
        (),
    )
    assert process.files.read("/app/a.conf").text == "quorum 2\nmade 1\n"
    assert process.workload.replicas is None


@pytest.mark.parametrize(
    "line",
    [
        "RUN /opt/tune.sh",
        "COPY missing.conf /app/a.conf",
        "ADD x.tgz /app",
        "COPY --from=x /a.conf /app/",
    ],
)
def test_build_steps_that_make_a_file_unknown(tmp_path, line):
    files = {"Dockerfile": f"FROM example\nCOPY a.conf /app/\n{line}", "a.conf": "quorum 2"}
    (process,) = started(dockerfile, tmp_path, files)
    with pytest.raises(UnknownValueError, match="Dockerfile:3"):
        process.files.read("/app/a.conf")


def test_a_unit_with_drop_ins_and_an_environment_file(tmp_path):
    files = {
        "a.service": '[Service]\nEnvironmentFile=/etc/default/a.env\nEnvironment=Q=2 "O=-a -b"\n'
        "ExecStart=/bin/server old\n",
        "a.service.d/10.conf": "[Service]\nExecStart=\nExecStart=/bin/server \\\n $O ${O} %N\n"
        "ExecStartPre=-/bin/sed -i s/Q/${Q}/ /etc/a/a.yml\n",
        "a.env": "# Q=3\nQ='1'\n",
        "a.yml": "quorum: Q\n",
    }
    (process,) = load(systemd, tmp_path, files).processes
    assert words(process) == ["/bin/server", "-a", "-b", "-a -b", "a"]
    assert str(process.argv[1].place).endswith("a.service.d/10.conf:3")
    assert process.files.read("/etc/a/a.yml").text == "quorum: 1\n"
    assert process.workload.replicas is None
    with pytest.raises(UnknownValueError):  # never the text from before the edit
        process.files.read("/usr/share/a/a.yml")


@pytest.mark.parametrize("optional", ["", "-"])
def test_a_missing_environment_file(tmp_path, optional):
    unit = f"[Service]\nEnvironment=Q=2\nEnvironmentFile={optional}/etc/a\nExecStart=/bin/server $Q"
    (process,) = load(systemd, tmp_path, {"a.service": unit}).processes
    assert words(process)[1] == ("2" if optional else "${Q}")
    assert process.workload.notes if optional else process.unknown_environment


def test_formats_are_recognised():
    assert systemd.is_unit(Source("a", "# a drop-in\n\n[Service]\nExecStart=/bin/a\n"))
    assert not systemd.is_unit(
        Source("a", "Then write this:\n[Unit]\n[Service]\nExecStart=/bin/a\n")
    )
    assert dockerfile.is_dockerfile(Source("a", DOCKERFILE))
    assert not dockerfile.is_dockerfile(Source("a", "from a import b\n"))
    assert scripts.is_script(Source("a", "#!/usr/bin/env bash\n"))
    assert not scripts.is_script(Source("README.md", "docker run example\n"))


@pytest.mark.parametrize(
    "script",
    [
        "docker exec -it -u a c tool x",
        "kubectl -n a exec p -- tool x",
        "docker compose exec -T c sh -c 'echo a > b; tool x'",
    ],
)
def test_a_tool_in_a_running_container(tmp_path, script):
    found = load(scripts, tmp_path, {"up.sh": script})
    assert ([*map(words, found.processes)], found.texts) == ([["tool", "x"]], [])


def test_a_file_in_the_home_folder_is_looked_up_beside_the_script(tmp_path):
    (process,) = load(scripts, tmp_path, {"up.sh": "server ~/x/a.conf", "a.conf": "id 1"}).processes
    assert process.files.read(process.argv[1].text).text == "id 1"


def test_a_release_archive_changes_only_its_own_folder(tmp_path):
    text = "FROM example\nRUN echo a > /opt/a-1.2/a.conf\nADD a-1.2.tgz b-1.2.tgz /opt/"
    (process,) = started(dockerfile, tmp_path, {"Dockerfile": text})
    assert process.files.read("/opt/b-1.2/a.conf") is None
    with pytest.raises(UnknownValueError):
        process.files.read("/opt/a-1.2/a.conf")


@pytest.mark.parametrize(
    ("name", "outcomes"), [("node1.conf", {"absent"}), ("other.conf", {"absent", "present"})]
)
def test_the_settings_file_of_a_node_is_absent_at_the_first_run(tmp_path, name, outcomes):
    script = f"a=present; [ -f {name} ] || a=absent; docker run example server $a"
    processes = started(scripts, tmp_path, {"up.sh": script})
    assert {words(process)[1] for process in processes} == outcomes


def test_text_that_is_piped_from_another_file_is_not_the_scripts_own(tmp_path):
    files = {"up.sh": "cat a.yml | kubectl apply -f -", "a.yml": "quorum: 2\nname: a\n"}
    assert not load(scripts, tmp_path, files).texts
