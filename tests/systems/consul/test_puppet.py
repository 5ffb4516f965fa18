"""Servers that Vagrant's Puppet provisioner declares with the class `consul`."""

import pytest

from tests.support.systems import audited, inventory, write

VAGRANTFILE = """Vagrant.configure(2) do |config|
  %w[consul1 consul2 consul3 web].each do |name|
    config.vm.define name do |c|
      c.vm.hostname = name
      c.vm.provision :puppet, hiera_config_path: "hiera.yaml", facter: { "size" => 2 }
    end
  end
end"""
HIERA = ':hierarchy: ["nodes/%{::hostname}", common]\n:yaml:\n  :datadir: /vagrant/data\n'


def consul(expect, server="true"):
    hash = f"server => {server}, 'bootstrap_expect' => {expect}, retry_join => ['consul1'],"
    return f"package {{ 'unzip': }} -> class {{ '::consul': config_hash => {{ {hash} }} }}"


def servers(body, rest=""):
    return f"node /^consul\\d/ {{ {body} }}\nnode default {{ include nginx }}\n{rest}"


def project(manifest, **files):
    own = {name.replace("__", "/").replace("_", "."): text for name, text in files.items()}
    base = {"Vagrantfile": VAGRANTFILE, "hiera.yaml": HIERA, "data/common.yaml": "a: 1"}
    return base | {"manifests/default.pp": manifest} | own


READ = {
    "fact": (project(servers(consul("$::size"))), "2"),
    "selector": (
        project(servers(consul("$hostname ? { default => 0, 'consul2' => 1 }"))),
        "0,1,0",
    ),
    "condition": (
        project(f"if $hostname == 'consul3' {{ $n = 1 }} elsif $hostname !~ /web/ {{ $n = 0 }}\n"
                f"case $hostname {{ 'web': {{ }} default: {{ {consul('$n')} }} }}"),
        "0,0,1",
    ),
    "parameters from Hiera": (
        project(
            servers("include base, profile::server"),
            modules__profile__manifests__server_pp="class profile::server (Array $all = [])"
            f" inherits profile {{ {consul('length($all) - $profile::spare')} }}",
            modules__profile__manifests__init_pp="class profile { $spare = 1 }",
            data__common_yaml="profile::server::all: [a, b, c]",
        ),
        "2",
    ),
    "settings in Hiera": (
        project(
            servers("hiera_include('classes')"),
            data__common_yaml="a: %{::fqdn}\nclasses: [consul]\nconsul::config_hash: {server: true}",
            data__nodes__consul1_yaml="consul::config_hash: {server: true, bootstrap: true}",
        ),
        "1,0,0",
    ),
    "flags": (
        project(servers("class { consul: extra_options => '-server -bootstrap-expect 2' }")),
        "2",
    ),
}  # fmt: skip
REFUSED = {
    "unknown fact": project(servers(consul("$::processorcount"))),
    "unknown condition": project(servers(f"if $::osfamily == 'Debian' {{ {consul(3)} }}")),
    "malformed data": project(servers(consul(3))) | {"hiera.yaml": "a: ["},
    "unknown function": project(servers("class { consul: config_hash => settings() }")),
    "lambda": project(servers(f"[1].each |$x| {{ {consul(3)} }}")),
    "unknown level": project(servers(consul("hiera('a')")), data__nodes__x_yaml="a: 3")
    | {"hiera.yaml": HIERA.replace("hostname", "role")},
    "absolute level": project(servers(consul(3)))
    | {"hiera.yaml": HIERA.replace("common", "/etc/common")},
    "list that doubles": project(
        "$a0 = [1]\n" + "".join(f"$a{n + 1} = [$a{n}, $a{n}]\n" for n in range(40)) + consul("$a40")
    ),
    "syntax": project(servers(consul(3)) + "{"),
    "recursion": project("$a = " + "!" * 5000 + "true\n" + consul(3)),
}


@pytest.mark.parametrize(("files", "expect"), READ.values(), ids=READ)
def test_the_class_gives_the_servers(tmp_path, files, expect):
    (cluster,) = audited(write(tmp_path, files))
    assert not (cluster.problems or inventory(tmp_path).found.problems)
    values = cluster.checks[0].values
    assert (values["nodes"], values["bootstrap_expect"]) == (3, expect)
    assert "other resources" in cluster.target.cluster.doubt


@pytest.mark.parametrize("files", REFUSED.values(), ids=REFUSED)
def test_an_unevaluated_construct_gives_no_verdict(tmp_path, files):
    clusters = audited(write(tmp_path, files))
    assert all(cluster.problems for cluster in clusters)
    assert clusters or inventory(tmp_path).found.problems


def test_the_guess_reaches_the_servers_of_other_provisioners(tmp_path):
    start = 'c.vm.provision :shell, inline: "consul agent -server -data-dir /d -bootstrap"\n'
    files = project("include consul")
    files["Vagrantfile"] = VAGRANTFILE.replace("c.vm.provision", f"{start}c.vm.provision")
    (cluster,) = audited(write(tmp_path, files))
    assert "other resources" in cluster.target.cluster.doubt
