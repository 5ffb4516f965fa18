"""A guess, a dropped file or an ignored platform never ends in "holds"."""

import json

import pytest

from splitbrain.cli.main import run
from tests.support.systems import audited, judged, with_unread, write

SERVERS = "".join(f"server.{n}=zk{n}:2888:3888\n" for n in (1, 2, 3))
ZOO_CFG = f"dataDir=/data\nclientPort=2181\ninitLimit=5\nsyncLimit=2\n{SERVERS}"
WRITE = "template: {src: cfg.j2, dest: /etc/zookeeper/zoo.cfg}"
UNSAFE = "lineinfile: {path: /etc/zookeeper/zoo.cfg, line: forceSync=no}"
VAULT = "$ANSIBLE_VAULT;1.1;AES256\n3132\n"
SYNC = ZOO_CFG + "forceSync={{ sync | default('yes') }}\n"
PEERS = "a=http://a:2380,b=http://b:2380,c=http://c:2380"
LISTEN = "listen-peer-urls"
CONSUL = 'server = true\ndata_dir = "/d"\nretry_join = ["n0"]\nbootstrap_expect = '


def compose(body, names=("zk1", "zk2", "zk3"), file="compose.yaml"):
    return {file: "services:\n" + "".join(f"  {n}: {{{body.replace('NAME', n)}}}\n" for n in names)}


def play(*tasks, hosts="zk1\nzk2\nzk3\n", template=ZOO_CFG):
    steps = "".join(f"  - {task}\n" for task in tasks)
    files = {"hosts": f"[db]\n{hosts}", "site.yml": f"- hosts: db\n  tasks:\n{steps}"}
    return files | {"templates/cfg.j2": template}


ZOOKEEPER = "image: 'zookeeper:3.8'"
MOUNTED = compose(
    f"{ZOOKEEPER}, command: zkServer.sh start-foreground /conf/zoo.cfg,"
    " volumes: ['./zoo.cfg:/conf/zoo.cfg']"
) | {"zoo.cfg": ZOO_CFG}
MINIMUM, HOSTS = "discovery.zen.minimum_master_nodes", "discovery.zen.ping.unicast.hosts"
ELASTIC = compose(
    f"image: 'elasticsearch:6.8.23', environment: [{MINIMUM}=2, '{HOSTS}=a,b,c']", "abc"
)
ETCD = compose(
    f"image: 'quay.io/coreos/etcd:v3.5.9', command: 'etcd --name NAME --{LISTEN}"
    f" http://0.0.0.0:2380 --initial-cluster {PEERS}'",
    "abc",
)
ENCRYPTED = {"group_vars/db.yml": VAULT} | play(
    "template: {src: cfg.j2, dest: /etc/default/etcd}",
    hosts="a\nb\nc\n",
    template="ETCD_NAME={{ inventory_hostname }}\nETCD_PRE_VOTE={{ vote | default('true') }}\n"
    f"ETCD_INITIAL_CLUSTER={PEERS}\n",
)
GUESSED = {
    "host path": compose(f"{ZOOKEEPER}, volumes: ['/srv/app/conf/zoo.cfg:/conf/zoo.cfg']")
    | {"conf/zoo.cfg": ZOO_CFG},
    "tutorial script": {
        "zk.yaml": "apiVersion: apps/v1\nkind: StatefulSet\nmetadata: {name: zk}\nspec: {replicas: 3,"
        " serviceName: zk, template: {spec: {containers: [{name: zk, image: example/zk,"
        " command: [start-zookeeper, --servers=3]}]}}}\n"
    },
    "secrets of a role": {
        "tasks/main.yml": f"- {WRITE}",
        "templates/cfg.j2": SYNC,
        "vars/main.yml": VAULT,
    },
    "edited by hand": {
        "up.sh": "vi /opt/zoo.cfg\nzkServer.sh start /opt/zoo.cfg",
        "docs/zoo.cfg": ZOO_CFG,
    },
    "same name": {"up.sh": "zkServer.sh start /srv/live/zoo.cfg", "demo/zoo.cfg": ZOO_CFG},
    "same format": {
        "up.sh": "etcd --config-file /etc/etcd/live.yml",
        "demo/etcd.yml": f"name: a\ninitial-cluster: {PEERS}\n{LISTEN}: http://0.0.0.0:2380",
    },
    "after a probe": play("command: cat /role\n    register: r", f"{WRITE}\n    when: r.stdout"),
    "unread platform": play(
        WRITE, "shell: tune /etc/zookeeper/zoo.cfg\n    when: ansible_os_family != 'Debian'"
    ),
    "two releases": play("apt: name=zookeeper=3.8.1", "apt: name=zookeeper=3.4.6", WRITE),
    "one placeholder": play(WRITE, hosts="<your servers>", template="dataDir=/d\nclientPort=1"),
    "two sizes": {
        "a.hcl": 'server = true\nbootstrap_expect = 1\ndata_dir = "/d"',
        "b.hcl": f"{CONSUL}3",
    },
    "defaults of an operator": {
        "k.yaml": "apiVersion: platform.confluent.io/v1beta1\nkind: Kafka\nmetadata: {name: k}\n"
        "spec: {replicas: 3, image: {application: 'confluentinc/cp-server:7.4.0'}}"
    },
    "numbered servers": compose(ZOOKEEPER),
    "numbered hosts": {
        f"node-{n}/compose.yaml": "services:\n  k: {image: 'apache/kafka:3.8.0'}" for n in "123"
    },
    "listed servers": compose(ZOOKEEPER, "ab") | {"app/main.go": 'Connect("a:2181,b:2181")'},
}


@pytest.mark.ci
@pytest.mark.parametrize("files", GUESSED.values(), ids=GUESSED)
def test_a_choice_between_readings_is_a_guess(tmp_path, files):
    rows = audited(write(tmp_path, files))
    assert rows and all(row.checks and row.checks[0].target.cluster.guesses for row in rows)


STANDALONE = {
    "mirror": compose(ZOOKEEPER, ("zk1", "zk2")),
    "purposes": compose(ZOOKEEPER, ("jobs", "locks", "search")),
    "versions": {
        "compose.yaml": "services:\n"
        + "".join(f"  zk3{n}: {{image: 'zookeeper:3.{n}'}}\n" for n in "789")
    },
    "lessons": {f"lesson{n}/compose.yaml": compose(ZOOKEEPER, "a")["compose.yaml"] for n in "123"},
    "declared": compose("image: 'elasticsearch:8.9.0', environment: [discovery.type=single-node]"),
    "monitored": compose(ZOOKEEPER, "ab") | {"p.yml": "- targets: [a:7000, b:7000]"},
}


@pytest.mark.parametrize("files", STANDALONE.values(), ids=STANDALONE)
def test_standalone_servers_hold(tmp_path, files):
    assert {judged(row).verdict for row in audited(write(tmp_path, files))} == {"holds"}


UNREAD = {
    "sample that makes a cache": compose("image: redis, command: redis-server --cluster-enabled $C")
    | {".env.example": "C=no"},
    "rare platform": play(WRITE, f"{UNSAFE}\n    when: ansible_distribution == 'Amazon'"),
    "infrastructure code": ELASTIC | {"live/main.py": f'import pulumi\nenv = {{"{HOSTS}": peers}}'},
    "script that edits": MOUNTED
    | {"live.sh": "curl -o /conf/zoo.cfg $URL\nzkServer.sh start /conf/zoo.cfg"},
    "template beside variables": ETCD
    | {
        "group_vars/all.yml": "etcd_initial_advertise_peer_urls: x",
        "ops/etcd.service.j2": "{% include 'a' %}\nrun --initial-advertise-peer-urls {{ url }}",
    },
    "other package manager": {
        "Vagrantfile": 'Vagrant.configure("2") do |c|\n3.times { |i| c.vm.define "n#{i}" }\n'
        'c.vm.provision :shell, path: "p.sh"\nend',
        "p.sh": "snap install consul\n"
        "if which consul; then echo 'bootstrap_expect = 1' > /etc/consul.d/b.hcl; fi\n"
        "cp /vagrant/conf/a.hcl /etc/consul.d/a.hcl",
        "conf/a.hcl": f"{CONSUL}3",
    },
    "stock id on every broker": compose(
        "image: 'apache/kafka:3.9.0', entrypoint: /opt/kafka/bin/kafka-server-start.sh, command:"
        " /opt/kafka/config/server.properties --override zookeeper.connect=z",
        "abc",
    ),
    "order of the locale": {
        "up.sh": f"echo '{ZOO_CFG}' > /tmp/zoo.cfg\n"
        "echo forceSync=$(printf 'Yes\\nno\\n' | sort | head -1) >> /tmp/zoo.cfg\n"
        "zkServer.sh start /tmp/zoo.cfg"
    },
    "variables of a chart": {
        "values.yaml": "cp-kafka: {enabled: false}\n"
        "cp-zookeeper:\n  customEnv: {KAFKA_OPTS: -Dzookeeper.forceSync=no}"
    },
    "member that starts before a cache": compose(
        "image: redis, entrypoint: sh /e.sh, volumes: ['./e.sh:/e.sh']", "a"
    )
    | {"e.sh": "./join.py\nif nc a b; then redis-server --cluster-enabled yes; fi\nredis-server"},
}


@pytest.mark.ci
@pytest.mark.parametrize("files", UNREAD.values(), ids=UNREAD)
def test_no_verdict(tmp_path, files):
    rows, unread = with_unread(write(tmp_path, files))
    assert unread or any(row.problems or row.target.cluster.doubt for row in rows)


@pytest.mark.parametrize("line", [f"{MINIMUM}: 1", "", HOSTS + ": {{ hosts }}\n" + f"{MINIMUM}: 1"])
def test_a_spare_file_with_other_settings_has_its_own_row(tmp_path, line):
    text = f"cluster.name: live\ndiscovery.zen.hosts_provider: ec2\n{line}"
    assert len(audited(write(tmp_path, ELASTIC | {"config/elasticsearch.yml": text}))) == 2


def test_a_build_file_with_a_command_of_its_own_is_checked(tmp_path):
    command = "redis-server --cluster-enabled yes"
    files = compose("image: example/r", "a") | {"Dockerfile": "FROM redis:7"}
    files |= compose(f"image: example/r, build: ., command: {command}", "xyz", "compose.build.yml")
    assert 3 in [row.target.cluster.size for row in audited(write(tmp_path, files))]


def test_a_variable_with_a_prefix_names_the_same_release(tmp_path):
    fetch = "get_url: {url: 'https://a/zookeeper-{{ zookeeper_version }}.tar.gz', dest: /tmp/z.tgz}"
    files = play(fetch, WRITE) | {"group_vars/db.yml": "zookeeper_version: v3.8.1"}
    (row,) = audited(write(tmp_path, files))
    assert not row.target.cluster.guesses


@pytest.mark.ci
def test_a_removed_release_is_not_the_version(tmp_path):
    files = play("apt: name=zookeeper=3.8.1 state=absent", "apt: name=zookeeper=3.4.6", WRITE)
    (row,) = audited(write(tmp_path, files))
    assert row.target.cluster.version.text == "3.4.6" and not row.target.cluster.guesses


def test_a_mounted_file_replaces_the_one_of_the_chart(tmp_path):
    path = "/consul/extra-config/locality.json"
    command = f"agent -server -retry-join a -config-file {path}"
    files = compose(f"image: consul, command: {command}, volumes: ['./l.json:{path}']", "abc")
    (row,) = audited(write(tmp_path, files | {"l.json": '{"bootstrap_expect": 1}'}))
    assert row.checks[0].values["bootstrap_expect"] in ("1", "all")


@pytest.mark.release
@pytest.mark.parametrize("options", [[], ["--crashes", "0", "--partitions", "0"]])
def test_no_kind_of_check_holds_with_a_guess(tmp_path, capsys, options):
    folder = write(tmp_path, ENCRYPTED)
    assert run(["check", "etcd", "--config", str(folder), "--json", *options]) == 20
    result = json.loads(capsys.readouterr().out)
    assert {case["verdict"] for case in (result, *result["cases"])} == {"undetermined"}
    assert "which the files do not show" in result["answer"] + result["reason"]
    if not options:
        assert [guess["id"] for guess in result["guesses"]] == ["ansible/encrypted-file"]


def test_a_sweep_refuses_a_guess(tmp_path, capsys):
    folder = write(tmp_path, ENCRYPTED)
    assert run(["sweep", "etcd", "--config", str(folder), "--over", "crashes=0,1"]) == 10
    assert "which the files do not show" in capsys.readouterr().err
