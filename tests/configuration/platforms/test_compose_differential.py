"""Generated projects resolve as they do in `docker-compose config`."""

import json
import random
import shutil
import subprocess

import pytest

from tests.configuration.platforms.projects import errors, load_compose, variables, words
from tests.tiers.markers import marked

TOOL = shutil.which("docker-compose")
SEEDS = marked(range(200), ci=range(3), release=range(3, 50))
TEXTS = [
    "x",
    "a b",
    "",
    "$A",
    "${B}",
    "$$A",
    "${U:-d}",
    "${E:-d}",
    "${E-d}",
    "${A:+p}",
    "${U+p}",
    "${U:-${A}}-${B}",
    "k=v",
    "${E+${U:-q}}",
    "${COMPOSE_PROJECT_NAME}",
    "5$",
    "${U:-{x}}",
]
TAGS = ["", "", "", "!override ", "!reset "]
PLAIN = ["1", "3.10", "010", "0x1F", "True", "no", "1_000", "-1", "1.0", "false", "1e3", "09"]
DOTENV = [
    "{}=1",
    "{}: 2",
    "export {}=3",
    "{} = 4 # c",
    "{}=5#c",
    "{}='$A x'",
    '{}="$A\\ty"',
    '{}="a\nK1: b"',
    "{}=${{U:-6}}",
    '{}="\\$A"',
    "{}= # c",
    "{}=$$A",
    "{}=a\\nb",
    "{}=${{K0:-n}}",
]
COMMANDS = [
    "run --n $A",
    "sh -c 'a $$A; b'",
    'a "b c" d\\ e',
    "a && b",
    'a "x\\"y" \'\'',
    "a\n b",
    'a "x\\ny"',
    "a 2>f",
    "a #b",
    "",
    "a --k='v w'x",
    "a $$(b c)",
    "a `b c`",
    "a \\\n b",
]


def dotenv(rng, names):
    return "".join(rng.choice(DOTENV).format(name) + "\n" for name in names)


def environment(rng, tags):
    names = rng.sample(["K0", "K1", "K2", "K3"], rng.randint(1, 3))
    if rng.random() < 0.5:
        return json.dumps(
            [f"{name}={rng.choice(TEXTS)}" for name in names] + ["B"] * rng.randint(0, 1)
        )
    values = [*map(json.dumps, TEXTS), *PLAIN, *["!reset null"] * 3 * tags]
    return "{" + ", ".join(f"{name}: {rng.choice(values)}" for name in names) + "}"


def service(rng, *fixed, tags=False):
    choices = {
        "environment": environment(rng, tags),
        "command": json.dumps(rng.choice([*COMMANDS, rng.sample(TEXTS, 2), None])),
        "entrypoint": json.dumps(rng.choice(COMMANDS)),
        "deploy": "{replicas: " + rng.choice(["1", "2", "3", '"${U:-4}"']) + "}",
        "env_file": json.dumps(rng.choice(["a.env", ["a.env", "b.env"], ["b.env", "a.env"]])),
        "volumes": json.dumps([f"./{rng.choice('pq')}:/{rng.choice('xy')}"]),
    }
    fields = [
        f"{key}: {rng.choice(TAGS) if tags and 'null' not in value else ''}{value}"
        for key, value in choices.items()
        if rng.random() < 0.5
    ]
    return "{" + ", ".join([*fixed, *fields]) + "}"


def generate(rng):
    def services(**texts):
        return "services:\n" + "".join(f"  {name}: {text}\n" for name, text in texts.items())

    def override():
        return services(**{name: service(rng, tags=True) for name in rng.sample("abcd", 2)})

    main = services(
        a="&a " + service(rng, "image: a"),
        b=service(rng, rng.choice(["<<: *a", "extends: a"])),
        c=service(rng, "extends: {file: lib/common.yaml, service: base}", tags=True),
        d=service(rng, "image: d", f"profiles: [{rng.choice(['main', 'extra'])}]"),
    )
    files = {
        ".env": "A=a\nE=\n" + dotenv(rng, "B"),
        "compose.yaml": "include: [sub/part.yaml]\n"
        + main
        + rng.choice(["", "---\n" + override()]),
        "lib/common.yaml": services(base=service(rng, "image: c")),
        "sub/part.yaml": services(e=service(rng, "image: e")),
        "sub/.env": "A=inner\nU=5\n",
    }
    for path in (folder + name for folder in ("", "lib/", "sub/") for name in ("a.env", "b.env")):
        files[path] = dotenv(rng, rng.sample(["K0", "K1", "K2", "A"], 2))
    name = rng.choice(["compose.override.yaml", "docker-compose.override.yml", "prod.yaml"])
    files[".env"] += "COMPOSE_FILE=compose.yaml:prod.yaml\n" * (name == "prod.yaml")
    return files | {name: override()}


@pytest.mark.soak
@pytest.mark.skipif(not TOOL, reason="docker-compose is not installed")
@pytest.mark.parametrize("seed", SEEDS)
def test_agrees_with_docker_compose(tmp_path, seed):
    rng = random.Random(seed)
    environ = {"COMPOSE_PROFILES": "main"} | rng.choice([{}, {"A": "outer"}])
    deployment = load_compose(tmp_path, generate(rng), **environ)
    result = subprocess.run(
        [TOOL, "config", "--format", "json"],
        cwd=tmp_path,
        env=environ | {"HOME": str(tmp_path)},
        capture_output=True,
        text=True,
    )
    assert (result.returncode, errors(deployment)) == (0, ""), result.stderr
    services = json.loads(result.stdout.replace("$$", "$"))["services"]
    assert {container.workload.name for container in deployment.containers} == set(services)
    for name, expected in services.items():
        first, *rest = (found for found in deployment.containers if found.workload.name == name)
        assert 1 + len(rest) == expected.get("deploy", {}).get("replicas", 1), name
        assert variables(first) == expected.get("environment", {}), name
        assert words(first.command) == (expected.get("command") or []), name
        assert words(first.entrypoint) == (expected.get("entrypoint") or []), name
        binds = {volume["target"]: volume["source"] for volume in expected.get("volumes", ())}
        assert {mount.target: str(mount.path) for mount in first.mounts} == binds, name
