"""Profile files in subfolders, unresolved ports, and a client that is switched off."""

from tests.support.systems import audited, write

URLS = "eureka.client.service-url.defaultZone"


def sizes(folder, files):
    found = audited(write(folder, files))
    assert not any(prepared.problems for prepared in found)
    return [check.values["nodes"] for prepared in found for check in prepared.checks]


def test_a_folder_for_each_profile(tmp_path):
    files = {"src/main/resources/application.properties": "server.port=8761\n"}
    files["src/main/java/Main.java"] = "@EnableEurekaServer\nclass Main {}"
    for own, other in ("12", "21"):
        path = f"src/main/resources/node{own}/application-node{own}.properties"
        files[path] = f"{URLS}=http://10.0.0.{other}:8761/eureka/\n"
    assert sizes(tmp_path / "eureka", files) == [2]


def test_unresolved_ports_and_credentials(tmp_path):
    text = "server.port=${PORT_%s}\neureka.instance.hostname=peer%s\n%s=%s\n"
    urls = ",".join(f"http://${{WHO}}:${{KEY}}@peer{n}:${{PORT_{n}}}/eureka/" for n in "123")
    files = {f"application-peer{n}.properties": text % (n, n, URLS, urls) for n in "123"}
    assert sizes(tmp_path, files) == [3]


def test_disabled_client_is_no_server(tmp_path):
    keys = ("enabled", "register-with-eureka", "fetch-registry")
    text = "".join(f"eureka.client.{key}=false\n" for key in keys)
    assert sizes(tmp_path, {"application.properties": text}) == []


def test_a_dot_before_the_port_gives_no_verdict(tmp_path):
    text = f"server.port=8761\neureka.instance.hostname=peer1\n{URLS}=http://peer2.8769/eureka/\n"
    (prepared,) = audited(write(tmp_path, {"application.properties": text}))
    assert "not http://HOST:PORT/eureka/" in str(prepared.problems)
