"""A default does not hold beside code that may override it."""

from pathlib import Path

import pytest

from tests.support.systems import audited, write

MEMBERS = " ".join(f"server.{n}=z{n}:2888:3888;2181" for n in "123")
VARIABLE = 'ZOO_CFG_EXTRA: "forceSync=${FSYNC:-yes}", '
SETTINGS = "dataDir=/data\n" + MEMBERS.replace(" ", "\n") + "\n"
UNSYNCED = "{environment: {ZOO_CFG_EXTRA: forceSync=no}}"
OVERRIDE = f"services: {{z1: {UNSYNCED}, z2: {UNSYNCED}, z3: {UNSYNCED}}}"
UP = "docker compose up -d"


def project(variable=VARIABLE, keys=""):
    services = (
        f"  z{n}: {{image: 'zookeeper:3.9.4', {keys}"
        f"environment: {{{variable}ZOO_MY_ID: {n}, ZOO_SERVERS: '{MEMBERS}'}}}}\n"
        for n in "123"
    )
    return {"app/compose.yml": "services:\n" + "".join(services)}


OPTIONAL_FILE = project("", "env_file: [{path: zk.env, required: false}], ")


def terraform(name=".env", content='"FSYNC=no"', command=""):
    text = f'resource "local_file" "f" {{\n  filename = "app/{name}"\n  content = {content}\n}}\n'
    if command:
        text += f"""resource "aws_instance" "host" {{
          provisioner "file" {{
            source = "app/"
            destination = "/opt/app"
          }}
          provisioner "remote-exec" {{ inline = ["cd /opt/app", "{command}"] }}
        }}\n"""
    return {"main.tf": text}


def script(line):
    return {"app/up.sh": f"#!/bin/sh\n{line}\n{UP}\n"}


def after_clone(task):
    tasks = ("git: {repo: 'https://example.org/r.git', dest: /opt}", task, f"shell: {UP}")
    play = "- hosts: all\n  tasks:\n" + "".join(f"    - {task}\n" for task in tasks)
    return {"site.yml": play, "hosts.ini": "[app]\nhost\n"}


def vagrant(line):
    return {"Vagrantfile": f'Vagrant.configure("2") do |config|\n  {line}\nend\n'}


def force_sync(files, **options):
    """The value in the only cluster; None if it has no verdict, or rests on a guess."""
    write(Path(), project() | files)
    (row,) = audited(".", **options)
    return (
        None if row.problems or row.target.cluster.guesses else row.checks[0].values["force_sync"]
    )


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.mark.parametrize(
    "files",
    [
        terraform(command=UP),
        terraform("compose.override.yml", f'"{OVERRIDE}"', UP),
        terraform("zk.env", '"ZOO_CFG_EXTRA=forceSync=no"', UP) | OPTIONAL_FILE,
        script("echo FSYNC=no > .env"),
    ],
)
def test_a_generated_file_is_applied(files):
    assert force_sync(files) is False


@pytest.mark.parametrize(
    "files",
    [
        terraform(),
        terraform(content="var.text"),
        terraform("compose.override.yml", "var.text"),
        terraform("zk.env", '"ZOO_CFG_EXTRA=forceSync=no"') | OPTIONAL_FILE,
        terraform("zk.env", "var.text") | OPTIONAL_FILE,
        terraform("vars", command="docker compose --env-file vars up"),
        terraform("zoo.cfg", "var.text") | {"app/compose.yml": "", "app/zoo.cfg": SETTINGS},
        script("fetch-secrets | tee .env"),
        script('[ -n "$FAST" ] && echo FSYNC=no > .env'),
        script("sed -i s/yes/no/ .env") | {"app/.env": "FSYNC=yes\n"},
        script("cat >> .env <<END\nFSYNC=no\nEND") | {"app/.env": "PORT=1\n"},
        script("scp fast host:/opt/app/.env") | {"app/fast": "FSYNC=no\n"},
        after_clone("template: {src: env.j2, dest: '{{ home }}/.env'}")
        | {"env.j2": "FSYNC={{ a }}"},
        after_clone("lineinfile: {path: /opt/app/.env, line: FSYNC=no}"),
        vagrant('config.vm.provision "shell", inline: "echo FSYNC=no > /vagrant/app/.env"'),
        vagrant('File.write("app/.env", "FSYNC=no")'),
    ],
)
def test_a_write_that_is_not_applied_prevents_a_pass(files):
    assert force_sync(files) is None


@pytest.mark.parametrize(
    "files",
    [
        terraform(content='"PORT=1"'),
        terraform(content='"FSYNC=yes"'),
        script("# echo FSYNC=no > .env"),
        script("cp .env /tmp/saved"),
        script("echo TOKEN=$1 >> .env") | {"app/.env": "PORT=1\n"},
        script("cp -n .env.example .env")
        | {"app/.env": "FSYNC=yes", "app/.env.example": "FSYNC=no"},
        {"web/up.sh": "#!/bin/sh\nfetch > .env\n", "web/compose.yml": "services: {a: {image: a}}"},
    ],
)
def test_a_write_that_cannot_decide_leaves_the_verdict(files):
    assert force_sync(files) is True


@pytest.mark.ci
def test_the_user_can_give_the_value():
    assert force_sync(terraform(content="var.text"), environ={"FSYNC": "yes"}) is True
