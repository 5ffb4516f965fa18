"""Eureka's servers in Spring's files."""

import pytest

from splitbrain.errors import ConfigurationError
from tests.support.places import SHARED
from tests.support.systems import audited, configured, inventory, needs_corpus, write

TWO = "http://peer1:8761/eureka/,http://peer2:8762/eureka"
LOCAL = "http://localhost:8761/eureka/"
TWINS = "http://localhost:8761/eureka/,http://localhost:8762/eureka/"
OWN = "http://${eureka.instance.hostname}:${server.port}/eureka/"
OFF = "eureka.server.enable-self-preservation: false\n"
ALONE = "eureka.client: {register-with-eureka: false, fetch-registry: false}\n"
PROFILES = """spring.application.name: eureka
---
spring: {config: {activate: {on-profile: peer1}}}
eureka: {instance: {hostname: peer1}, client: {service-url: {defaultZone: "http://peer2:8762/eureka/"}}}
---
spring: {profiles: peer2}
eureka: {instance: {hostname: peer2}, client: {serviceUrl: {defaultZone: "http://peer1:8761/eureka/"}}}
"""


def read(folder, text, name="application.yml"):
    (check,) = configured("eureka", write(folder, {name: text}) / name).checks
    return check


def found(folder, files, *names, **options):
    clusters = audited(write(folder, files), **options)
    assert not any(cluster.problems for cluster in clusters)
    return sorted(tuple(map(check.values.get, names)) for c in clusters for check in c.checks)


def registering(urls):
    return f'eureka.client.service-url.defaultZone: "{urls}"\n'


def listing(urls):
    return f"spring.application.name: eureka-server\n{registering(urls)}"


def at(host, port=8761):
    return f"eureka.instance.hostname: {host}\nserver.port: {port}\n"


@pytest.mark.ci
@pytest.mark.parametrize(
    ("text", "nodes", "peers_found"),
    [
        (PROFILES, 2, True),
        (listing(TWO), 2, True),
        (listing("http://peer2:8762/eureka/") + "eureka.instance.hostname: peer1\n", 2, True),
        (listing("http://b:1,http://c:1") + at("a", 1), 3, True),
        (listing(LOCAL), 1, True),
        (listing(LOCAL) + at("directory"), 1, True),
        (listing(TWINS), 2, None),
        (listing(TWINS) + f"eureka.server.my_url: {LOCAL}\n", 2, True),
        (listing(TWINS) + at("localhost"), 2, False),
        (listing(TWINS) + "eureka.instance.hostname: localhost\n", 2, False),
        (listing(TWINS) + at("localhost") + "eureka.instance.prefer-ip-address: true\n", 2, True),
        (listing(TWINS) + at("127.0.0.1"), 2, True),
        (listing(TWINS) + at("localhost:8761"), 2, True),
        (listing(TWINS) + at("other"), 2, True),
        (listing(TWINS) + "server.port: 8763\n", 3, None),
        (listing("http://localhost:2/") + "server.port: 1\n", 2, None),
        (listing("http://h:2/") + at("h", 1), 2, False),
        (listing(OWN) + at("${spring.cloud.client.hostname}", "${THE_PORT}"), 1, True),
        (listing("http://user:p@ss@one:1/eureka, http://${WHO}:${WORD}@two, [::1]:3"), 3, True),
        ("eureka.server.enableSelfPreservation: true\n", 1, True),
        (at("a") + "eureka.client.service-url.west: http://b:1/\n", 1, True),
        (
            at("a")
            + "eureka.client: {region: r, availability-zones.r: w, service-url.w: 'http://b'}",
            2,
            True,
        ),
    ],
)
def test_listed_servers_are_counted(tmp_path, text, nodes, peers_found):
    check = read(tmp_path, text)
    assert (check.values["nodes"], check.values.get("peers")) == (nodes, None)
    assert (
        None if check.spec.unspecified else check.values.get("peers_found", True)
    ) is peers_found


@pytest.mark.parametrize(
    "name", ["enable-self-preservation", "enableSelfPreservation", "enable_self_preservation"]
)
def test_every_spelling_is_read(tmp_path, name):
    check = read(tmp_path, f"\neureka.server.{name}=false\n", "application.properties")
    assert not check.values["enable_self_preservation"] and not check.spec.single
    assert check.spec.location("enable_self_preservation").line == 2


@pytest.mark.parametrize(
    ("text", "message"),
    [
        (listing("http://admin:hunter2@a b:x:1/"), "http://HOST:PORT/eureka/"),
        (listing("http://${PEER}:8761/eureka/"), "PEER"),
        (listing(TWO) + OFF.replace("tion", "toin"), r"did you mean \S+self-preservation"),
        (listing(TWO).replace("service-url", "serviceUrls"), r"did you mean \S+defaultZone"),
        (listing(TWO) + "spring.cloud.config.uri: http://c:1\n", "configuration server"),
        (listing(TWO) + "spring.config.import: optional:configserver:http://c\n", "may override"),
        (listing(TWO) + "eureka.client.use-dns-for-fetching-service-urls: true\n", "DNS"),
        (f"{ALONE}---\nspring.profiles: {','.join(map(str, range(101)))}\n", "than 100 profiles"),
        (
            f"{ALONE}---\nspring.config.activate.on-cloud-platform: kubernetes\n{OFF}",
            "cloud platform",
        ),
    ],
)
def test_invalid_or_unknown_input_gives_no_verdict(tmp_path, text, message):
    with pytest.raises(ConfigurationError, match=message) as error:
        read(tmp_path, text)
    assert "hunter2" not in str(error.value)


def test_a_misspelt_zone_has_no_effect(tmp_path):
    check = read(tmp_path, listing(TWO).replace("defaultZone", "default-zone"))
    assert (check.values["nodes"], check.spec.diagnostics[0].rule) == (2, "eureka/zone-spelling")
    assert check.values["peers"].startswith("/")


@pytest.mark.ci
@pytest.mark.parametrize(
    "text",
    [
        registering(LOCAL),
        registering(TWO),
        registering("${REGISTRY}"),
        registering(LOCAL) + at("localhost", 8090),
        registering("http://registry:1/") + "eureka.instance.hostname: orders\n",
        registering("http://10.0.0.1:1/") + "eureka.instance.hostname: 10.0.0.2\n",
        registering(LOCAL) + "spring.application.name: eureka-client\n",
        registering(LOCAL) + "eureka.server.host: localhost\n",
        registering(LOCAL) + "spring.cloud.config.uri: http://c:1\n",
        "eureka.instance.prefer-ip-address: true\n",
    ],
)
def test_clients_are_no_cluster(tmp_path, text):
    with pytest.raises(ConfigurationError, match="file of a Eureka client"):
        read(tmp_path, text)
    assert not found(tmp_path, {})


@pytest.mark.parametrize(
    ("text", "nodes"),
    [
        (registering(LOCAL) + "server.port: 8761\n", 1),
        (registering("http://localhost:1/eureka/") + "server.port: 1\n", 1),
        (registering(TWO) + "eureka.server.eviction-interval-timer-in-ms: 1\n", 2),
        (registering("http://eureka2:1/") + "eureka.instance.hostname: eureka1\n", 2),
        (registering(TWO) + "spring.application.name: service-registry\n", 2),
        (ALONE, 1),
        (registering(OWN) + "eureka.instance.hostname: localhost\n", 1),
        (registering("http://h:1/") + at("http://h:1", 1), 1),
        (
            "info.version: @project.version@\nspring.profiles:\nserver.port: 8761\neureka:\n  x: 1\n",
            1,
        ),
    ],
)
def test_servers_are_recognised(tmp_path, text, nodes):
    assert found(tmp_path, {"application.yml": text}, "nodes") == [(nodes,)]


@pytest.mark.parametrize(("annotation", "expected"), [("", []), ("@EnableEurekaServer", [(1,)])])
def test_the_main_class_outweighs_the_settings(tmp_path, annotation, expected):
    files = {
        "src/main/resources/application.yml": OFF,
        "src/main/java/app/Main.java": f"@SpringBootApplication\n{annotation}\nclass Main {{}}\n",
    }
    assert found(tmp_path, files, "nodes") == expected


@pytest.mark.parametrize(
    ("name", "text", "is_reported"),
    [
        ("application.yml", OFF + "a: [", True),
        ("application.yml", registering(TWO) + "a: [", False),
        ("src/main/resources/eureka.conf", ALONE, False),
    ],
)
def test_an_unusable_file_is_reported_only_if_a_server_reads_it(tmp_path, name, text, is_reported):
    result = inventory(write(tmp_path, {name: text})).found
    assert not result.nodes
    assert bool(result.problems) == is_reported


def test_other_applications_are_skipped(tmp_path):
    assert not inventory(
        write(tmp_path / "eureka", {"application.yml": "server.port: 8080\n"})
    ).found


@pytest.mark.ci
@pytest.mark.parametrize(
    ("line", "variable", "expected"),
    [
        ("", "", [False, True]),
        ("spring.profiles.active: prod\n", "", [True]),
        ("spring.profiles.active: ${STAGE:dev}\n", "", [False]),
        ("spring.profiles.active: '@stage@'\n", "", [False, True]),
        ("spring.profiles.active: prod\n", "dev,cloud", [False]),
        ("", "other", [True]),
    ],
)
def test_the_active_profile_or_every_variant_is_checked(tmp_path, line, variable, expected):
    files = {
        "application.yml": ALONE + line,
        "application-dev.yml": OFF,
        "application-prod.yml": at("a"),
    }
    environ = {"SPRING_PROFILES_ACTIVE": variable}
    assert found(tmp_path, files, "enable_self_preservation", environ=environ) == [
        (on,) for on in expected
    ]


def test_a_named_profile_file_is_checked_although_inactive(tmp_path):
    write(tmp_path, {"application.yml": ALONE + "spring.profiles.active: dev\n"})
    assert not read(tmp_path, OFF, "application-prod.yml").values["enable_self_preservation"]


def test_the_default_url_can_complete_a_pair(tmp_path):
    files = {"application-a.yml": listing("http://b:2/") + at("a"), "application-b.yml": at("b", 2)}
    assert found(tmp_path, files, "nodes", "peers") == [(2, None)]


@pytest.mark.ci
def test_a_development_server_beside_a_cluster(tmp_path):
    files = {
        "application.yml": f"{PROFILES}---\nspring.profiles: default\nserver.port: 8761\n{OFF}"
    }
    assert found(tmp_path, files, "nodes", "enable_self_preservation") == [(1, False), (2, True)]


@pytest.mark.ci
@pytest.mark.parametrize(
    "path", ["application-p{}.yml", "eureka{}/src/main/resources/application.yml"]
)
@pytest.mark.parametrize("host", ["peer{}", "localhost"])
def test_each_server_keeps_its_own_settings(tmp_path, path, host):
    files = {
        path.format(own): listing(f"http://{host.format(peer)}:{peer}/")
        + at(f"peer{own}", own)
        + more
        for own, peer, more in ((1, 2, ""), (2, 3, OFF), (3, 1, ""))
    }
    assert found(tmp_path, files, "peers", "preserving") == [("2/3/1", "1,3")]


@pytest.mark.parametrize(
    ("lines", "retries"),
    [
        ("", 5),
        ("eureka.client.registerWithEureka: false", 0),
        ("eureka.client.registerWithEureka: false\neureka.server.registry-sync-retries: 2", 2),
        ("eureka.client.fetch-registry: false\neureka.server.registry-sync-retries: 2", 0),
    ],
)
def test_the_copy_at_startup(tmp_path, lines, retries):
    check = read(tmp_path, listing(TWO) + lines)
    assert check.values["registry_sync_retries"] == retries
    assert [warning.rule for warning in check.spec.diagnostics] == ["eureka/starts-empty"] * (
        not retries
    )


def test_timestamp_comparison_is_read(tmp_path):
    check = read(tmp_path, listing(TWO) + "eureka.server.syncWhenTimestampDiffers: false")
    assert check.values["sync_when_timestamp_differs"] is False


KEY, VARIABLE = "eureka.server.enable-self-preservation", "EUREKA_SERVER_ENABLESELFPRESERVATION"
JAR = "-jar registry/target/registry-1.0.jar"
MODULES = {
    "registry/src/main/resources/application.yml": f"{ALONE}---\nspring.profiles: dev\n{OFF}",
    "orders/src/main/resources/application.yml": registering(LOCAL),
}


@pytest.mark.parametrize(
    ("command", "on"),
    [
        (f"java {JAR} --spring.profiles.active=dev", False),
        (f"{VARIABLE}=true java {JAR} --spring.profiles.active=dev", True),
        (f"{VARIABLE}=true java -D{KEY}=false {JAR}", False),
        (f"java -D{KEY}=false {JAR} --{KEY}=true", True),
        (f"java {JAR} -D{KEY}=false --server.port=1", True),
        (f"""SPRING_APPLICATION_JSON='{{"{KEY}": false}}' java -D{KEY}=true {JAR}""", False),
    ],
)
def test_a_start_script_overrides_the_packaged_settings(tmp_path, command, on):
    script = f"#!/bin/sh\njava -jar orders/target/orders.jar --{KEY}=false &\n{command}\n"
    assert found(tmp_path, {**MODULES, "start.sh": script}, "enable_self_preservation") == [(on,)]


@pytest.mark.parametrize("origin", ["build: registry", "image: acme/eureka-server"])
def test_containers_override_the_packaged_settings(tmp_path, origin):
    services = "".join(
        f"  {own}:\n    {origin}\n    environment:\n"
        f"      EUREKA_CLIENT_SERVICEURL_DEFAULTZONE: http://{peer}:8761/eureka/\n"
        for own, peer in ("ab", "bc", "ca")
    )
    dockerfile = (
        'FROM eclipse-temurin:17\nCOPY target/*.jar app.jar\nCMD ["java", "-jar", "app.jar"]\n'
    )
    files = {**MODULES, "registry/Dockerfile": dockerfile, "compose.yml": f"services:\n{services}"}
    assert found(tmp_path, files, "peers") == [("2/3/1",)]


def test_an_image_without_its_source_gives_no_verdict(tmp_path):
    (cluster,) = audited(
        write(tmp_path, {"compose.yml": "services:\n  e:\n    image: acme/eureka\n"})
    )
    assert "not here" in cluster.problems[0].message


@needs_corpus
@pytest.mark.parametrize(
    ("name", "expected"),
    [("01", (2, True)), ("03", (1, False)), ("05", (1, True)), ("07", (1, True))],
)
def test_public_files(name, expected):
    (check,) = configured("eureka", SHARED / f"eureka/{name}.yml").checks
    assert (check.values["nodes"], check.values["enable_self_preservation"]) == expected
