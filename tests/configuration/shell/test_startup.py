"""Start commands of containers: their effects are either applied or reported as unknown."""

import random

import pytest

from splitbrain.configuration.container import Mount
from splitbrain.configuration.diagnostics import InputError, UnknownValueError
from splitbrain.configuration.process import Storage
from splitbrain.configuration.sources import Source
from tests.configuration.shell import generated
from tests.configuration.shell.harness import HERE, argv, container, run, words

WRITE = "echo 'quorum 2' > /data/a.conf\n"


def written(script, **fields):
    (process,) = run(f"{WRITE}{script}\nexec server a.conf", **fields)
    if process.unknown:
        raise UnknownValueError(process.unknown[0].location, process.unknown[0].message)
    return process.files.read("a.conf")


@pytest.mark.parametrize("command", [(), ("--port", "1"), ("server", "a.conf"), ("other", "x")])
def test_a_plain_command_is_left_alone(command):
    (process,) = run("", entrypoint=None, command=argv(*command))
    assert (process.argv, process.overrides_entrypoint, process.unknown) == (
        argv(*command),
        False,
        (),
    )


@pytest.mark.parametrize(
    "wrapper",
    [
        "exec gosu app",
        "tini -g --",
        "env A=1 nice -n 5",
        "./wait-for-it.sh a:1 --",
        "dockerize -wait tcp://a:1",
    ],
)
def test_wrappers_are_removed(wrapper):
    (process,) = run(f"export ID=$((${{HOSTNAME##*-}} + 1)); {wrapper} server $(hostname) $EXTRA")
    assert (words(process), process.variables["ID"], process.unknown) == (
        ["server", "node-2"],
        "3",
        (),
    )


def test_an_unknown_value_spares_the_rest_of_its_line():
    source = written(
        'cat >> a.conf <<E\nmonitor $IP 6379 Q\nport 1\nE\nsed -i "s/Q/${Q:-3}/" a.conf'
    )
    assert source.text == "quorum 2\nmonitor ${IP} 6379 3\nport 1\n"
    assert source.missing == {2: ("IP",)}
    assert [place.line for place in source.places] == [1, 6, 4]


@pytest.mark.parametrize(
    "line", ['[ "$IP" = 1 ] && echo "port 1" >> a.conf', 'nc a 1 && echo "port 1" >> a.conf']
)
def test_a_conditional_line_names_its_condition(line):
    assert written(line).missing == {2: ("the condition at start.sh:2",)}


@pytest.mark.parametrize(
    "line",
    [
        "until nc -z a 1; do echo waiting; sleep 1; done",
        "i=0; while ! ping a; do i=$((i+1)); [ $i -gt 60 ] && exit 1; done",
        "for i in $(seq 60); do curl -s http://a/a.conf && break; done",
        "chown -R app /data; ls /data; grep quorum a.conf; . /opt/lib.sh",
        "edit /etc/other.conf; trap 'kill 1' TERM",
        '[ -z "$IP" ] && { rm a.conf; exit 1; }',
        '[ -n "$UNSET" ] && rm a.conf',
        "mv a.conf /tmp/b; ln -s /tmp/b a.conf",
        "mkdir d; cp *.conf d; rm a.conf; cp -r d/. .",
        "export Q=2; echo 'quorum $Q' | envsubst > a.conf",
    ],
)
def test_commands_that_leave_a_file_known(line):
    source = written(line)
    assert (source.text, source.missing) == ("quorum 2\n", {})


@pytest.mark.parametrize(
    "line",
    [
        "edit --password hunter2 a.conf",
        "edit --dir=/data",
        "edit .",
        "perl -pi -e s/2/hunter2/ a.conf",
        "python3 -c \"open('/data/a.conf', 'w')\"",
        "sed -i 'N;y/2/1/' a.conf",
        "sed -i s/2/1/ $IP",
        "sed -i s/2/1/ $APP_HOME/a.conf",
        "curl -o a.conf http://a",
        "curl http://a >> a.conf",
        "curl http://a | sh",
        'echo "$IP" >> a.conf',
        "for h in $IP; do echo peer $h >> a.conf; done",
        "cp /opt/x/b.conf a.conf",
        "/opt/prepare.sh",
        ". /opt/other.sh",
        "python3 x.py",
        'eval "$IP"',
        "exec >> a.conf",
        "if then (",
        "ls | xargs sed -i s/2/1/",
        "tar xf /tmp/x.tar",
        ". /opt/lib.sh; change_settings",
        "tune.sh",
        "(sleep 1; sed -i s/2/1/ a.conf) &",
    ],
)
def test_commands_that_make_a_file_unknown(line):
    with pytest.raises(UnknownValueError, match=r"^start\.sh:[23]:") as error:
        written(line)
    assert "hunter2" not in str(error.value)


def test_one_server_in_two_branches_is_one_process():
    (process,) = run("if nc a 1; then exec server --port 1 --follow a; fi; server --port 1")
    assert words(process) == ["server", "--port", "1", "--follow", "a"]
    assert [bool(word.missing) for word in process.argv] == [False, False, False, True, True]


def test_variables_that_differ_between_branches_are_unknown():
    (process,) = run("export A=1 B=1; if nc a 1; then B=2; fi; /entry.sh")
    assert process.variables == {"A": "1"}


def test_a_restart_loop_starts_one_server():
    (process,) = run("while true; do server >> /data/out.log; sleep 1; done")
    assert not process.unknown


def test_a_server_behind_a_wait_for_another_process_is_found():
    (process,) = run('echo 0 > /tmp/go; while [ "$(cat /tmp/go)" = 0 ]; do sleep 1; done; server')
    assert process.program == "server"


def test_a_script_without_a_server_gives_no_process():
    assert run("sleep 5; client --list") == []


@pytest.mark.parametrize(
    "script",
    [
        "/opt/missing.sh",
        "exit 1",
        "valgrind server",
        "f() { f; }; f",
        "a=x; while :; do a=$a$a; done",
        "echo {1..999}{1..999}{1..999}",
    ],
)
def test_a_script_that_cannot_be_followed_gives_an_unknown_process(script):
    (process,) = run(script)
    assert process.unknown


def test_tools_see_their_input_and_servers_the_files_of_their_time():
    server, tool, hook = run(
        f"{WRITE}server &\nrm a.conf\ntool <<E\ncreate\nE", hooks=(argv("tool", "x"),)
    )
    assert server.files.find("a.conf") == ["/data/a.conf"]
    assert tool.files.read("a.conf") is None
    assert tool.files.read("/dev/stdin").text == "create\n"
    assert words(hook) == ["tool", "x"]


def test_init_containers_share_only_volumes():
    storage = Storage("ephemeral", "an emptyDir", HERE)
    settings = Mount(HERE, "/in", files={"a.conf": Source("map.yml", "id N\nport 1\n")})

    def files(script):
        init = container(script, (settings, Mount(HERE, "/out", volume="v")))
        mount = Mount(HERE, "/conf", volume="v", sub_path="sub", storage=storage)
        return run("server", init=(init,), mounts=(mount,))[0].files

    shared = files(WRITE + "sed s/N/${HOSTNAME##*-}/ /in/a.conf > /out/sub/a.conf")
    source = shared.read("/conf/a.conf")
    assert (source.text, [*map(str, source.places)]) == (
        "id 2\nport 1\n",
        ["start.sh:2", "map.yml:2"],
    )
    assert (shared.read("/data/a.conf"), shared.storage("/conf/x")) == (None, storage)
    assert files("nc a 1 && cp /in/a.conf /out/sub/").list("/conf") == ["a.conf"]
    with pytest.raises(UnknownValueError):
        files("/opt/missing.sh").read("/conf/a.conf")


def test_an_absent_mount_hides_only_its_own_files():
    assert written("", mounts=(Mount(HERE, "/etc/ssl", absent="a Secret"),)).text == "quorum 2\n"
    with pytest.raises(UnknownValueError, match="the volume conf, which is mounted"):
        written("cp /c/a.conf .", mounts=(Mount(HERE, "/c", absent="the volume conf"),))


def test_functions_of_the_image_library():
    script = '. /opt/lib.sh; info x; is_boolean_yes "$TLS" || replace_in_file a.conf "[0-9]+" 3'
    assert written(script).text == "quorum 3\n"
    (process,) = run(
        ". /opt/lib.sh; APP_CONF_FILE=a.cfg; echo id=0 > a.cfg; app_conf_set id 1; server"
    )
    assert process.files.read("a.cfg").text.split() == ["id=1"]


def test_a_path_below_a_variable_of_the_image():
    (process,) = run("echo id=1 > $APP_HOME/a.cfg; server $APP_HOME/a.cfg")
    assert process.files.read(process.argv[1].text).text == "id=1\n"


@pytest.mark.ci
def test_damaged_scripts_are_read_or_located():
    for seed in range(100):
        chance, script = random.Random(seed), generated.script(seed)
        at = chance.randrange(len(script))
        piece = chance.choice(["$IP", "${", "'", "<<E\n", "\0", "$((", "\\", "", "9" * 30, "["])
        for process in run(script[:at] + piece + script[at + chance.randrange(4) :] + "server"):
            try:
                process.files.read("f")
            except InputError as error:
                assert error.diagnostic.location.file == "start.sh"


def test_alternative_outputs_are_one_unknown_value():
    assert written('P=$(cat /secret || echo y); echo "pass $P" >> a.conf').missing == {2: ("P",)}


def test_a_missing_data_folder_is_empty_and_a_missing_settings_folder_unknown(tmp_path):
    mounts = [Mount(HERE, target, tmp_path / "gone") for target in ("/data", "/conf")]
    (process,) = run("server", mounts=mounts)
    assert process.files.read("/data/a.conf") is None and process.workload.notes
    with pytest.raises(UnknownValueError):
        process.files.read("/conf/a.conf")


def test_an_entry_point_that_runs_itself_as_another_user():
    assert written('[ "$(id -u)" = 0 ] && exec gosu app "$0" "$@"').text == "quorum 2\n"


def test_a_name_reference_makes_only_its_target_unknown():
    (process,) = run("export A=1 B=1; f() { local -n r=$1; B=3; r=2; }; f B; server")
    assert (process.variables, process.unknown) == ({"A": "1"}, ())


@pytest.mark.parametrize(
    "command",
    [
        "tmux new -d 'server a.conf'",
        "start-stop-daemon --start --exec server -- a.conf",
        "daemon -X 'server a.conf'",
        'eval "$(docker-machine env a)"; server a.conf',
    ],
)
def test_a_server_starts_behind_another_command(command):
    (process,) = run(command)
    assert (words(process), process.unknown) == (["server", "a.conf"], ())


@pytest.mark.parametrize(
    ("options", "kept", "is_unknown"),
    [("-u A", "B", False), ("-i", "", False), ("--", "AB", False), ("-v", "AB", True)],
)
def test_options_of_env(options, kept, is_unknown):
    (process,) = run(f"export A=1 B=2; env {options} server")
    assert process.variables.keys() & {"A", "B"} == set(kept)
    assert bool(process.unknown) == is_unknown


def test_names_with_a_prefix_are_joined_in_quotes():
    (process,) = run('N_B=1; N_A=2; IFS=,; server "${!N_*}"')
    assert words(process) == ["server", "N_A,N_B"]


def test_an_indirect_reference_to_an_array_element_is_unknown():
    (process,) = run('a=(1 2); name="a[1]"; server "${!name}"')
    assert process.argv[1].missing


def test_an_entry_point_that_is_replaced_by_another_language_is_unknown():
    mount = Mount(HERE, "/entry.sh", files={"": Source("entry.py", "#!/usr/bin/python3\n")})
    (process,) = run("/entry.sh", mounts=(mount,))
    assert words(process) == ["/entry.sh"]
    assert process.unknown


def test_an_init_container_writes_a_file_of_unknown_name():
    init = container("echo a > /out/$IP.conf", (Mount(HERE, "/out", volume="v"),))
    (process,) = run("server", init=(init,), mounts=(Mount(HERE, "/conf", volume="v"),))
    assert [*process.files.strays] == ["/conf/*.conf"]


def test_an_inner_mount_hides_the_file_of_an_init_container():
    init = container("echo a > /out/a.conf", (Mount(HERE, "/out", volume="v"),))
    inner = Mount(HERE, "/conf/a.conf", files={"": Source("map.yml", "b\n")})
    (process,) = run("server", init=(init,), mounts=(Mount(HERE, "/conf", volume="v"), inner))
    assert process.files.read("/conf/a.conf").text == "b\n"


def test_a_file_that_the_image_may_hold_leaves_a_condition_unknown():
    (process,) = run("n=1\nif [ -f /opt/extra.sh ]; then n=2; fi\nexec server --quorum $n")
    assert process.argv[-1].missing
