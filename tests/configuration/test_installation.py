"""Commands and files around an installation that leave its settings known."""

import pytest

from tests.support.systems import audited, inventory, write

SETTINGS = "discovery.zen.minimum_master_nodes: 2\ndiscovery.zen.ping.unicast.hosts: [a, b, c]"


@pytest.mark.parametrize(
    "command",
    [
        "dpkg -i /tmp/elasticsearch-6.8.1.deb && update-rc.d elasticsearch defaults",
        "rpm -ivh elasticsearch-6.8.1.rpm && chkconfig --add elasticsearch",
        "yum localinstall -y elasticsearch-6.8.1.rpm && find /usr/share/elasticsearch -name x",
        ". /etc/bashrc; yum install -y elasticsearch",
        "[ -e /etc/vagrant_provisioned ] || apt-get install -y elasticsearch",
    ],
)
def test_a_package_file_brings_its_stock_settings(tmp_path, command):
    lines = (f"echo '{x}' >> /etc/elasticsearch/elasticsearch.yml\n" for x in SETTINGS.split("\n"))
    vagrant = (
        'Vagrant.configure("2") do |c|\n(1..3).each do |i|\nc.vm.define "n#{i}"\nend\n'
        'c.vm.provision "shell", path: "es.sh"\nend\n'
    )
    files = {"Vagrantfile": vagrant, "es.sh": f"{command}\n{''.join(lines)}"}
    (row,) = audited(write(tmp_path, files))
    assert (row.problems, row.checks[0].values["nodes"]) == ((), 3)


@pytest.mark.ci
def test_a_comment_in_a_java_resource_may_have_any_encoding(tmp_path):
    file = tmp_path / "src/main/resources/application.yml"
    file.parent.mkdir(parents=True)
    file.write_bytes(b"# \xb2\xe2\nserver.port: 8761\neureka.client.register-with-eureka: false\n")
    assert len(audited(tmp_path)) == 1 and not inventory(tmp_path).found.problems


@pytest.mark.ci
@pytest.mark.parametrize(("registers", "rows"), [("true", 1), ("false", 2)])
def test_a_eureka_server_without_a_list_joins_the_default_port(tmp_path, registers, rows):
    text = "spring.application.name: eureka\nserver.port: %s\neureka.client.register-with-eureka: "
    files = {f"s{p}/src/main/resources/application.yml": text % p + registers for p in (8761, 8762)}
    assert len(audited(write(tmp_path, files))) == rows


def test_separate_eureka_clusters_have_their_own_rows(tmp_path):
    text = "spring.application.name: eureka\nserver.port: 876%s\neureka.instance.hostname: %s\n"
    text += "eureka.client.service-url.defaultZone: http://%s:8761/eureka/\n"
    servers = {"a": (1, "localhost", "localhost"), "b": (1, "p1", "p1"), "c": (2, "p2", "p1")}
    files = {f"{n}/src/main/resources/application.yml": text % s for n, s in servers.items()}
    rows = audited(write(tmp_path, files))
    assert sorted([check.values["nodes"] for check in row.checks] for row in rows) == [[1], [2]]


@pytest.mark.ci
def test_an_image_is_matched_to_the_dockerfile_of_its_own_project(tmp_path):
    files = {}
    for version in ("3.6.1", "3.8.3"):
        files[f"v{version}/compose.yaml"] = "services:\n  zk: {image: example/coordinator}\n"
        files[f"v{version}/Dockerfile.coordinator"] = f"FROM zookeeper:{version}\n# zookeeper\n"
    rows = audited(write(tmp_path, files))
    assert [row.target.cluster.version.text for row in rows] == ["3.6.1", "3.8.3"]


def test_a_script_that_restarts_its_server_runs_one(tmp_path):
    files = {
        "compose.yaml": "services:\n  zk: {image: zookeeper, scale: 3, entrypoint: sh /e.sh,"
        " volumes: ['./e.sh:/e.sh']}\n",
        "e.sh": "./join.py\nif nc peer 2181; then zkServer.sh start; zkServer.sh stop; fi\n"
        "exec /docker-entrypoint.sh zkServer.sh start-foreground\n",
    }
    (row,) = audited(write(tmp_path, files))
    assert row.problems and row.target.cluster.size == 3


PRIVATE = "services:\n  es:\n    image: example/elasticsearch\n"
EDIT = "sed -i /^discovery/d $HOME/config/elasticsearch.yml\n"


@pytest.mark.ci
def test_a_script_keeps_its_row_beside_a_cluster_with_a_verdict(tmp_path):
    files = {"compose.yaml": PRIVATE.replace("example/", ""), "patch/old.sh": EDIT}
    assert len(inventory(write(tmp_path, files)).found.problems) == 1


@pytest.mark.parametrize("others", [{}, {"compose.yaml": PRIVATE}])
def test_a_sample_project_is_checked_only_if_there_is_no_other(tmp_path, others):
    (row,) = audited(write(tmp_path, {"compose.extra.yaml.sample": PRIVATE, **others}))
    assert row.target.cluster.place.file.endswith(".sample") == (not others)


def test_a_pet_set_is_a_stateful_set(tmp_path):
    pod = "{spec: {containers: [{name: es, image: example/elasticsearch}]}}"
    text = f"apiVersion: apps/v1alpha1\nkind: PetSet\nspec: {{replicas: 3, template: {pod}}}\n"
    (row,) = audited(write(tmp_path, {"es.yaml": text}))
    assert row.target.cluster.size == 3


@pytest.mark.ci
@pytest.mark.parametrize("image", ["example/zk-arm64", "example/custom-zk", "example/zk-cluster"])
def test_qualifiers_of_an_image_do_not_hide_its_dockerfile(tmp_path, image):
    files = {
        "compose.yaml": f"services:\n  zookeeper: {{image: {image}}}\n",
        "zk/docker/Dockerfile": "FROM zookeeper:3.8.3\n",
    }
    (row,) = audited(write(tmp_path, files))
    assert row.target.cluster.version.text == "3.8.3" and row.target.cluster.guesses


def test_a_wrongly_guessed_build_hides_no_server(tmp_path):
    files = {"compose.yaml": PRIVATE, "elasticsearch/Dockerfile": 'FROM python\nCMD ["sleep"]\n'}
    (row,) = audited(write(tmp_path, files))
    assert "of the image example/elasticsearch" in row.problems[0].message


def test_a_file_that_only_builds_an_image_deploys_nothing(tmp_path):
    files = {
        "compose.yaml": PRIVATE,
        "images.build.yml": f"{PRIVATE}    build: node\n",
        "node/Dockerfile": "FROM elasticsearch:8.9.0\n",
    }
    (row,) = audited(write(tmp_path, files))
    cluster = row.target.cluster
    assert (cluster.version.text, cluster.guesses) == ("8.9.0", ())
    assert cluster.place.file.endswith("compose.yaml")
