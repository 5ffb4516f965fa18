"""Deployments with several faults whose remedies interfere."""

from pathlib import Path

from tests.systems.projects import project

HERE = Path(__file__).parent
FLAG = "--force-new-cluster"


def edited(files, old, new):
    assert any(old in text for text in files.values()), old
    return {name: text.replace(old, new) for name, text in files.items()}


def old_consul(volume=""):
    return edited(project("Consul", volume), "consul:1.20", "consul:1.19.2")


def etcd(flags="", volume="", members=3):
    """Containers of a release that needs an upgrade. {n} in the flags is a member's number."""
    numbers = range(1, members + 1)
    peers = ",".join(f"e{n}=http://e{n}:2380" for n in numbers)
    service = """
  e{n}:
    image: quay.io/coreos/etcd:v3.5.17
    command: etcd --name e{n} --data-dir /data --listen-peer-urls http://0.0.0.0:2380
      --initial-advertise-peer-urls http://e{n}:2380 --initial-cluster {peers} FLAGS
    volumes: [VOLUME]"""
    service = service.replace("FLAGS", flags).replace("VOLUME", volume)
    return {"compose.yml": "services:" + "".join(service.format(n=n, peers=peers) for n in numbers)}


def etcd_with_mounted_flag():
    peers = ",".join(f"e{n}=http://e{n}:2380" for n in "123")
    files = {"compose.yml": "services:\n"}
    for n in "123":
        files["compose.yml"] += (
            f"  e{n}:\n    image: quay.io/coreos/etcd:v3.6.9\n"
            f"    command: etcd --config-file /etcd.yml\n    volumes: [./e{n}.yml:/etcd.yml]\n"
        )
        files[f"e{n}.yml"] = (
            f"name: e{n}\ndata-dir: /data\nlisten-peer-urls: http://0.0.0.0:2380\n"
            f"initial-advertise-peer-urls: http://e{n}:2380\ninitial-cluster: {peers}\n"
            "force-new-cluster: true\n"
        )
    return files


def etcd_with_flag_in_environment():
    files = edited(etcd(), "    volumes:", "    env_file: etcd.env\n    volumes:")
    return files | {"etcd.env": "ETCD_FORCE_NEW_CLUSTER=true\n"}


def etcd_on_empty_dir(flag):
    files = {"etcd.yaml": (HERE / "etcd/contract/data-loss/etcd.yaml").read_text()}
    return edited(files, "- --data-dir=/data", f"- --data-dir=/data\n            - {flag}")


def separate_consuls():
    return edited(project("Consul", ""), "-bootstrap-expect 3", "-bootstrap")


def two_consuls():
    service = """
  c{n}:
    image: hashicorp/consul:1.20
    command: agent -server -bootstrap-expect 2 -retry-join c1 -retry-join c2"""
    return {"compose.yml": "services:" + "".join(service.format(n=n) for n in (1, 2))}


def two_elasticsearch_masters():
    service = """
  e{n}:
    image: elasticsearch:7.17.0
    environment: [node.name=e{n}, "discovery.seed_hosts=e1,e2", "cluster.initial_master_nodes=e1,e2"]"""
    return {"compose.yml": "services:" + "".join(service.format(n=n) for n in (1, 2))}


def kafka_with_unsafe_topics():
    unsafe = "KAFKA_UNCLEAN_LEADER_ELECTION_ENABLE: 'true'"
    return edited(project("Kafka", ""), "KAFKA_MIN_INSYNC_REPLICAS: '2'", unsafe)


COMBINED = {
    "upgrade without volume": old_consul(),
    "flag in command without volume": etcd(FLAG),
    "flag in command with volume": etcd(FLAG, "./e{n}:/data"),
    "flag in mounted file without volume": etcd_with_mounted_flag(),
    "flag in env_file without volume": etcd_with_flag_in_environment(),
    "flag in command with emptyDir": etcd_on_empty_dir(FLAG),
    "setting with emptyDir": etcd_on_empty_dir("--strict-reconfig-check=false"),
    "split without volume": separate_consuls(),
    "two servers without volume": two_consuls(),
    "two members without volume": etcd(members=2),
    "two masters without volume": two_elasticsearch_masters(),
    "combined fix and two tables without volume": kafka_with_unsafe_topics(),
    "anonymous volume inside the mounted one": edited(
        old_consul("v#"), ":/consul/data", ":/consul"
    ),
}
