"""Input that deploys a supported system is read, or gets no verdict."""

import pytest

from tests.support.systems import audited, inventory, write

SENTINEL = "{sentinel: {enabled: true, quorum: 3}, replica: {replicaCount: 5}}"


def resource(kind, spec):
    return f"apiVersion: example.org/v1\nkind: {kind}\nmetadata: {{name: main}}\nspec: {spec}\n"


def flux(chart, rest=""):
    return resource("HelmRelease", f"{{chart: {{spec: {{chart: {chart}}}}}, {rest}}}")


def problems(path):
    return inventory(path).found.problems + [p for row in audited(path) for p in row.problems]


UNREAD = {
    "flux.yaml": flux("kafka"),
    "flux-secret.yaml": flux("redis", f"values: {SENTINEL}, valuesFrom: [{{name: more}}]"),
    "flux-subchart.yaml": flux("shop", "values: {kafka: {replicaCount: 2}}"),
    "flux-broken.yaml": flux("kafka", "values: ["),
    "argo.yaml": resource("Application", "{sources: [{chart: web}, {chart: zookeeper}]}"),
    "koperator.yaml": resource("KafkaCluster", "{brokers: []}"),
    "confluent.yaml": resource("Kafka", "{replicas: 3}"),
    "enterprise.yaml": resource("RedisEnterpriseCluster", "{nodes: 3}"),
    "kubedb.yaml": resource("Redis", "{mode: Cluster}"),
    "kubedb-search.yaml": resource("Elasticsearch", "{replicas: 2}"),
    "kubedb-documents.yaml": resource("MongoDB", "{replicas: 2, replicaSet: {name: rs}}"),
    "kubeblocks.yaml": resource("Cluster", "{clusterDef: zookeeper}"),
    "helmfile.yaml.gotmpl": "releases:\n{{ range .Values.all }}\n- chart: a/kafka\n{{ end }}\n",
    "kafka-values.yaml": "controller: {replicaCount: 2}\n",
    "helm.sh": "helm upgrade --install -n data bus \\\n incubator/kafka --version 1.0\n",
    "site.yml": "- hosts: all\n  roles:\n    - example.zookeeper\n",
    "package.yml": "- hosts: all\n  tasks:\n    - apt: name=redis-sentinel state=present\n",
    "release.tf": 'resource "helm_release" "bus" {\n  chart = "kafka"\n}\n',
    "msk.tf": 'resource "aws_msk_cluster" "bus" {}\n',
    "module.tf": 'module "kv" {\n  source = "example/consul/aws"\n}\n',
    "zk.nomad": 'job "zk" {\n  config {\n    image = "zookeeper:3.9"\n  }\n}\n',
    "kv.nomad.hcl": 'job "kv" {\n  config {\n    command = "/usr/bin/etcd"\n  }\n}\n',
    "platform.yml": "- import_playbook: confluent.platform.all\n",
    "named.nomad": 'job "zookeeper" {\n  image = var.image\n}\n',
    "library.sh": "configure() {\n  echo cluster-enabled yes > $1/redis.conf\n}\n",
    "Vagrantfile": 'node.vm.provision "shell", inline: "apt-get install -y zookeeperd curl"\n',
    "site.pp": "class { 'zookeeper': }\n",
    "task.json": '{"containerDefinitions": [{"image": "apache/kafka:4.0.0"}]}',
    "Makefile": "up:\n\tdocker run -d zookeeper:3.9\n",
    "redis.conf": 'cluster-enabled yes\nfirst bad\nsecond bad\nthird "bad\n',
    "compose.yaml": "include: [absent.yaml]\nservices: {zk: {image: zookeeper}}\n",
}
UNRELATED = {
    "cache.yaml": flux("redis", "values: {architecture: standalone}"),
    "exporter.yaml": flux("prometheus-kafka-exporter"),
    "operator.yaml": flux("strimzi-kafka-operator"),
    "user.yaml": resource("KafkaUser", "{}"),
    "cache.yml": "- hosts: all\n  tasks:\n    - apt: name=redis-server state=present\n",
    "topic.tf": '# chart = "kafka"\nresource "kafka_topic" "orders" {}\n',
    "firewall.tf": 'resource "aws_security_group" "bus" {\n  name = "kafka"\n}\n',
    "web.nomad": 'job "web" {\n  service {\n provider = "consul"\n }\n  image = "nginx"\n}\n',
    "helmfile.yaml": "releases:\n- {chart: a/kafka, installed: false}\n",
    "client.sh": "apt-get install -y kafkacat python3-kafka\n",
}


@pytest.mark.ci
@pytest.mark.parametrize("name", UNREAD)
def test_an_unread_deployment_is_reported_once(tmp_path, name):
    write(tmp_path, {name: UNREAD[name]})
    for path in (tmp_path, tmp_path / name):
        assert [problem.location.file for problem in problems(path)] == [str(tmp_path / name)]


@pytest.mark.parametrize("name", UNRELATED)
def test_caches_and_clients_are_not_reported(tmp_path, name):
    assert not problems(write(tmp_path, {name: UNRELATED[name]}))


@pytest.mark.parametrize(
    "files",
    [
        {"a.yaml": flux("redis", f"values: {SENTINEL.replace('3', '4')}")},
        {
            "a.yaml": resource(
                "Application",
                f"{{source: {{chart: redis, helm: {{values: '{SENTINEL}',"
                " parameters: [{name: sentinel.quorum, value: 4}]}}}",
            )
        },
        {
            "helmfile.yaml": "releases:\n- {chart: a/redis, values: [v.yaml, {sentinel: {quorum: 4}}]}",
            "v.yaml": SENTINEL,
        },
        {"up.sh": "helm install kv a/redis --set sentinel.quorum=4 -f v.yaml", "v.yaml": SENTINEL},
    ],
)
def test_the_values_of_a_release_are_merged(tmp_path, files):
    (row,) = audited(write(tmp_path, files))
    assert (row.checks[0].values["nodes"], row.checks[0].values["quorum"]) == (5, 4)
    assert not problems(tmp_path)


def test_only_its_own_settings_account_for_an_installation(tmp_path):
    install = "package { 'zookeeper': }\n"
    write(tmp_path, {"site.pp": install, "dev/zoo.cfg": "dataDir=/data\nclientPort=2181\n"})
    assert len(problems(tmp_path)) == 1
    assert not problems(write(tmp_path, {"site.pp": install + "file { 'dev/zoo.cfg': }\n"}))


@pytest.mark.ci
def test_partial_values_of_a_terraform_release_get_no_table(tmp_path):
    release = (
        'resource "helm_release" "a" {\n chart = "redis"\n values = [file("v.yaml"), var.x]\n}'
    )
    write(tmp_path, {"main.tf": release, "v.yaml": SENTINEL})
    assert len(problems(tmp_path)) == 1 and not audited(tmp_path)
