"""Files that a deployment uses without naming them, and files that only repeat it."""

import pytest

from tests.support.systems import audited, inventory, write

SERVERS = "".join(f"server.{n}=zk{n}:2888:3888\n" for n in (1, 2, 3))
ZOO_CFG = f"dataDir=/data\nclientPort=2181\ninitLimit=5\nsyncLimit=2\nforceSync=no\n{SERVERS}"
MONITOR = "sentinel monitor main master 6379 2\n"
INSTANCES = """services:
  master: {image: redis, command: --min-replicas-to-write 1}
  replica: {image: redis, command: --replicaof master 6379, scale: 2}
"""
SENTINEL = (
    "  sentinel: {image: redis, command: redis-sentinel /s.conf, volumes: ['./s.conf:/s.conf']%s}\n"
)
UNPACK = "curl -L https://example.org/zookeeper-3.8.4.tar.gz | tar xz -C /opt"


def ensemble(image="zookeeper", mount=""):
    volumes = f"'{mount}:/conf/zoo.cfg'" if mount else ""
    service = f"  zk#: {{image: {image}, environment: [ZOO_MY_ID=#], volumes: [{volumes}]}}\n"
    return "services:\n" + "".join(service.replace("#", n) for n in "123")


def built(edit):
    return f"""FROM debian
RUN {UNPACK} && mv /opt/zookeeper-3.8.4 /opt/zk
WORKDIR /opt/zk
RUN cp conf/zoo_sample.cfg conf/zoo.cfg && sed -i '{edit} forceSync=no' conf/zoo.cfg
RUN for n in 1 2 3; do echo server.$n=zk$n:2888:3888 >> conf/zoo.cfg; done
CMD bin/zkServer.sh start-foreground
"""


def only_row(folder, files):
    (row,) = audited(write(folder, files))
    assert not row.problems and not inventory(folder).found.problems
    return row


ENSEMBLES = {
    "build command": {
        "compose.yaml": ensemble("example/coordinator:1"),
        "Makefile": "zookeeper:\n\tdocker build -t coordinator:1 -f build/Dockerfile .\n",
        "build/Dockerfile": "FROM zookeeper\nCOPY zoo.cfg /conf/\n",
        "zoo.cfg": ZOO_CFG,
    },
    "folder name": {"compose.yaml": ensemble("example/zk"), "zk/Dockerfile": built("/^dataDir/a")},
    "absolute mount": {
        "compose.yaml": ensemble(mount="/srv/a/conf/zoo.cfg"),
        "conf/zoo.cfg": ZOO_CFG,
    },
    "generated mount": {
        "compose.yaml": ensemble(mount="./out/zoo.cfg"),
        "setup.sh": f"mkdir out\ncat > out/zoo.cfg <<END\n{ZOO_CFG}END\n",
    },
    "generated build": {
        "compose.yaml": ensemble("zk#, build: n#"),
        "setup.sh": "for n in 1 2 3; do mkdir n$n; cp Dockerfile zoo.cfg n$n/; done\n",
        "Dockerfile": "FROM zookeeper\nCOPY zoo.cfg /conf/\n",
        "zoo.cfg": ZOO_CFG,
    },
    "makefile": {
        "compose.yaml": ensemble(mount="./out/zoo.cfg"),
        "Makefile": "OUT := out\nconfig:\n\t@mkdir $(OUT); cp zoo.cfg $(OUT)/\n"
        "\techo forceSync=no >> $(OUT)/zoo.cfg\nclean:\n\trm -r $(OUT)\n",
        "zoo.cfg": ZOO_CFG.replace("forceSync=no\n", ""),
    },
    "variables": {
        "compose.yaml": ensemble("example/zk"),
        "zk/Dockerfile": "FROM zookeeper\nCOPY . /conf/\nENV CFG_forceSync=no\nCMD /conf/e.sh\n",
        "zk/e.sh": 'for v in $(env); do n=$(echo "$v" | cut -d= -f1)\n'
        "if [[ $n =~ ^CFG_ ]]; then echo ${n#CFG_}=${!n} >> /conf/zoo.cfg; fi; done\nzkServer.sh start",
        "zk/zoo.cfg": ZOO_CFG.replace("forceSync=no\n", ""),
    },
    "base image": {
        "compose.yaml": ensemble("node, build: node"),
        "node/Dockerfile": "FROM example/zk\nRUN echo forceSync=no >> /conf/zoo.cfg\n",
        "zk/Dockerfile": "FROM zookeeper\nCOPY zoo.cfg /conf/\n",
        "zk/zoo.cfg": ZOO_CFG.replace("forceSync=no\n", ""),
    },
    "windows path": {"compose.yaml": ensemble(mount=r"D:\a\conf\zoo.cfg"), "conf/zoo.cfg": ZOO_CFG},
    "installations": {
        "up.sh": "for n in 1 2 3; do z$n/bin/zkServer.sh start; done",
        **{f"z{n}/conf/zoo.cfg": ZOO_CFG for n in "123"},
    },
    "copied before up": {
        "compose.yaml": ensemble(mount="./live.cfg"),
        "up.sh": "cp zoo.cfg live.cfg; docker compose up -d; python3 client.py",
        "zoo.cfg": ZOO_CFG,
    },
    "template": {
        "compose.yaml": ensemble(mount="./zoo.cfg"),
        "zoo.cfg": ZOO_CFG,
        "templates/zoo.cfg": ZOO_CFG.replace("2181", "${PORT}"),
        "kafka/zookeeper.properties": "dataDir=/tmp/zookeeper\nclientPort=2181\n",
    },
    "entry point": {
        "compose.yaml": ensemble(mount="./e.sh").replace("/conf/zoo.cfg", "/docker-entrypoint.sh"),
        "e.sh": f'printf "{ZOO_CFG}" >> $ZOO_CONF_DIR/zoo.cfg\nexec "$@"\n',
    },
    "swarm": {
        "stack.yaml": "services:\n  zk: {image: zookeeper, hostname: 'zk{{.Task.Slot}}', scale: 3,"
        " environment: ['ZOO_MY_ID={{.Task.Slot}}'], volumes: ['./zoo.cfg:/conf/zoo.cfg']}",
        "zoo.cfg": ZOO_CFG,
    },
    "subcommand": {
        "bin/ctl.sh": "case $1 in\nstart) for n in 1 2 3; do zkServer.sh $1 ~/z$n.cfg; done;; esac",
        **{f"conf/z{n}.cfg": ZOO_CFG for n in "123"},
    },
    "kubectl": {
        "zk.yaml": "apiVersion: apps/v1\nkind: StatefulSet\nmetadata: {name: zk}\nspec: {replicas: 3,"
        " template: {spec: {volumes: [{name: c, configMap: {name: zk}}], containers: [{name: zk,"
        " image: example/zookeeper, volumeMounts: [{name: c, mountPath: /conf}]}]}}}",
        "README.md": "    kubectl create configmap zk --from-file=conf  # zookeeper\n",
        "conf/zoo.cfg": ZOO_CFG,
    },
    "k8szk": {
        "zk.yaml": "apiVersion: apps/v1\nkind: StatefulSet\nmetadata: {name: zk}\nspec: {replicas: 3,"
        " template: {spec: {containers: [{name: zk, image: example/k8szk, env: [{name: ZK_REPLICAS,"
        " value: '3'}, {name: SERVER_JVMFLAGS, value: -Dzookeeper.forceSync=no}],"
        " command: [sh, -c, zkGenConfig.sh && zkServer.sh start-foreground]}]}}}",
    },
}


@pytest.mark.release
@pytest.mark.parametrize("name", ENSEMBLES)
def test_an_ensemble_is_one_row_with_its_settings(tmp_path, name):
    row = only_row(tmp_path, ENSEMBLES[name])
    assert (row.target.cluster.size, row.checks[0].values["force_sync"]) == (3, False)


def test_swarm_slots_identify_replicas(tmp_path):
    nodes = only_row(tmp_path, ENSEMBLES["swarm"]).target.cluster.nodes
    assert [n.workload.hostname + n.document.settings["myid"].text for n in nodes] == [
        "zk11",
        "zk22",
        "zk33",
    ]


@pytest.mark.ci
def test_a_linked_image_states_its_assumption_and_version(tmp_path):
    cluster = only_row(tmp_path, ENSEMBLES["folder name"]).target.cluster
    assert cluster.notes == (f"example/zk is built from {tmp_path}/zk/Dockerfile",)
    assert cluster.version.text == "3.8.4"


@pytest.mark.ci
@pytest.mark.parametrize(
    "files",
    [
        {"compose.yaml": ensemble("example/zk"), "zk/Dockerfile": built("20a")},
        {"compose.yaml": ensemble("example/zk"), "zk/Dockerfile": built("/^# the port/a")},
        {
            "compose.yaml": ensemble("example/other"),
            **dict.fromkeys(["a/Dockerfile", "b/Dockerfile"], built("$a")),
        },
        {"compose.yaml": ensemble("example/zookeeper:3.4.6"), "a/Dockerfile": built("$a")},
        {"compose.yaml": ensemble(mount="/srv/zk#/zoo.cfg"), "zoo.cfg": ZOO_CFG},
        {
            "compose.yaml": ensemble("example/zk"),
            "zk/Dockerfile": "FROM debian\nCOPY zookeeper.sh /\nCMD /zookeeper.sh",
            "zk/zookeeper.sh": 'if [ "$ROLE" ]; then\nzkServer.sh start\nfi',
        },
        {"compose.yaml": ensemble("zookeeper, command: sh -c 'service zookeeper start'")},
        {**ENSEMBLES["generated mount"], "other.sh": "echo tickTime=1 > out/zoo.cfg"},
    ],
)
def test_an_uncertain_link_gives_no_verdict(tmp_path, files):
    (row,) = (row for row in audited(write(tmp_path, files)) if row.target.cluster.size == 3)
    assert row.problems


def test_a_copy_with_another_deciding_value_keeps_its_row(tmp_path):
    files = {**ENSEMBLES["template"], "templates/zoo.cfg": ZOO_CFG.replace("forceSync=no\n", "")}
    assert len(audited(write(tmp_path, files))) == 2


SENTINELS = {
    "separate projects": {
        "data/compose.yaml": INSTANCES,
        "watch/compose.yaml": "services:\n" + SENTINEL % ", scale: 3",
        "watch/s.conf": MONITOR,
        "watch/original.conf": MONITOR,
    },
    "scaled by a script": {
        "compose.yaml": INSTANCES + SENTINEL % "",
        "s.conf": MONITOR,
        "scripts/up.sh": "n=${1:-3}\ndocker compose up -d --scale sentinel=$n\n",
    },
    "replicaof command": {
        "compose.yaml": INSTANCES.replace(", scale: 2", "")
        + SENTINEL % ", scale: 3"
        + "  late: {image: redis}\n"
        + "  setup: {image: redis, command: redis-cli -h late replicaof master 6379}\n",
        "s.conf": MONITOR,
    },
    "vendored release": {
        "compose.yaml": INSTANCES + SENTINEL % ", scale: 3",
        "s.conf": MONITOR,
        "redis-7.2.4/runtest-sentinel": "",
        "redis-7.2.4/sentinel.conf": "sentinel monitor mymaster 127.0.0.1 6379 2\n",
        "redis-7.2.4/tests/sentinel.conf": MONITOR.replace("main", "other"),
    },
}


@pytest.mark.parametrize("name", SENTINELS)
def test_sentinels_and_their_instances_are_one_row(tmp_path, name):
    values = only_row(tmp_path, SENTINELS[name]).checks[0].values
    assert (values["nodes"], values["replicas"], values["min_replicas_to_write"]) == (3, 2, 1)


def test_scripts_that_each_start_a_broker_form_one_cluster(tmp_path):
    files = {
        f"start{n}.sh": f"kafka-server-start.sh s{n[0]}.properties" for n in ("1", "2", "2again")
    }
    files |= {f"s{n}.properties": f"broker.id={n}\nzookeeper.connect=localhost:2181" for n in "12"}
    assert len(only_row(tmp_path, files).target.cluster.servers) == 2


def test_hosts_with_one_broker_id_are_rejected(tmp_path):
    files = {f"host{n}/server.properties": "broker.id=0\nzookeeper.connect=zk:2181" for n in "12"}
    (row,) = audited(write(tmp_path, files))
    assert "two nodes have the id 0" in row.problems[0].message


def test_a_comment_may_have_another_encoding(tmp_path):
    (tmp_path / "sentinel.conf").write_bytes(b"# \xc9\xda\xb1\xf8\n" + MONITOR.encode())
    assert only_row(tmp_path, {}).checks[0].values["quorum"] == 2


WRITE_NODES = (
    "for n in 1 2 3 4 5 6; do mkdir -p %s/$n; echo cluster-enabled yes > %s/$n/redis.conf; done\n"
)
RUN_NODES = (
    "for n in 1 2 3 4 5 6; do\nif ! docker inspect r$n; then\n"
    "docker run --name r$n -v /srv/out/$n/redis.conf:/r.conf redis /r.conf; fi; done\n"
)
NODES = {f"700{n}/redis.conf": f"port 700{n}\ncluster-enabled yes\n" for n in range(6)}


@pytest.mark.ci
@pytest.mark.parametrize(
    "files",
    [
        {"a.sh": WRITE_NODES.replace("%s", "/srv/out"), "b.sh": RUN_NODES},
        {"a.sh": WRITE_NODES.replace("%s", "out") + RUN_NODES},
        {
            **NODES,
            "a.sh": "find . -name '*.aof' | xargs rm\n"
            "for d in $(ls -d 7*); do redis-server $d/redis.conf; done",
        },
    ],
)
def test_scripts_start_one_redis_cluster(tmp_path, files):
    assert only_row(tmp_path, files).target.cluster.size == 6


def test_a_batch_file_gives_the_shape_of_a_redis_cluster(tmp_path):
    command = "redis-cli.exe --cluster create ^\n" + " ".join(f"127.0.0.1:700{n}" for n in range(6))
    values = only_row(tmp_path, {**NODES, "create.bat": command}).checks[0].values
    assert (values["nodes"], values["replicas"]) == (6, 0)


def test_numbered_eureka_profiles_are_peers(tmp_path):
    settings = (
        "server.port=${SERVER_PORT:8761}\n"
        "eureka.client.serviceUrl.defaultZone=http://192.0.2.%s:8761/eureka"
    )
    files = {
        f"{folder}/application-peer{n}.properties": settings % (3 - n)
        for n in (1, 2)
        for folder in ("src/main/resources", "target/classes")
    }
    files["run.sh"] = "java -jar target/eureka-server.jar --spring.profiles.active=$1"
    assert only_row(tmp_path, files).checks[0].values["nodes"] == 2


SAFE = {"zoo.cfg": ZOO_CFG.replace("forceSync=no\n", "")}
GENERATED = {**SAFE, "compose.yaml": ensemble(mount="./o/zoo.cfg")}
MOUNTED = {
    **SAFE,
    "compose.yaml": ensemble(mount="./zoo.cfg").replace("[ZOO", "['JVMFLAGS=${F:--Xmx1g}', ZOO"),
}
UNSYNC, FLAG = "echo forceSync=no >>", "F=-Dzookeeper.forceSync=no"


@pytest.mark.ci
@pytest.mark.parametrize(
    "files",
    [
        {**MOUNTED, "up.sh": f"export {FLAG}\ndocker compose up"},
        {**MOUNTED, "up.sh": "F=$(flags) docker-compose -f compose.yaml up -d"},
        {**MOUNTED, "up.sh": "docker compose --env-file a.env up", "a.env": FLAG},
        {**MOUNTED, "Makefile": f"up:\n\t{UNSYNC} zoo.cfg"},
        {**MOUNTED, "prod/zoo.cfg": SAFE["zoo.cfg"].replace("zk3:2888:3888", "${LAST}")},
        {**GENERATED, "Makefile": f"a:\n\tcp zoo.cfg o/; {UNSYNC} o/zoo.cfg\nb:\n\tcp zoo.cfg o/"},
        {**GENERATED, "a.sh": "cp zoo.cfg o/; python3 tune.py"},
        {
            **SAFE,
            "a.sh": f"case $1 in\nstart) ;;\nb) {UNSYNC} zoo.cfg;; esac; zkServer.sh start zoo.cfg",
        },
        {**SAFE, "compose.yaml": ensemble("zookeeper, build: ../outside", "./zoo.cfg")},
    ],
)
def test_another_way_to_start_the_servers_is_not_overlooked(tmp_path, files):
    rows = audited(write(tmp_path, files))
    assert any(row.problems or not row.checks[0].values["force_sync"] for row in rows)
