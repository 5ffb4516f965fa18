"""Input that resembles a harmless form, but that the real programs treat differently."""

import pytest

from tests.support.systems import audited, write
from tests.systems.etcd.deployments import command


@pytest.mark.parametrize("host", ["__IP__", "$THIS_IP"])
def test_a_repeated_variable_is_one_address(tmp_path, host):
    listed = ",".join(f"e{n}=http://{host}:2380" for n in "123")
    text = f"ETCD_NAME=e2\nETCD_INITIAL_CLUSTER={listed}\n"
    (prepared,) = audited(write(tmp_path, {"etcd.conf": text}))
    assert "duplicate URL" in prepared.problems[0].message


def test_an_unset_variable_is_empty_in_an_installed_unit(tmp_path):
    listed = ",".join(f"e{n}=http://10.0.0.{n}:2380" for n in "123")
    files = {
        "site.yml": "- hosts: all\n  tasks:\n  - copy: src=etcd.service dest=/etc/systemd/system/",
        "hosts": "[etcd]\n10.0.0.[1:3]\n",
        "etcd.service": f"[Service]\nExecStart=/bin/etcd --name=${{N}} --initial-cluster={listed}",
    }
    (prepared,) = audited(write(tmp_path, files))
    assert "cannot bootstrap" in prepared.problems[0].message


@pytest.mark.parametrize(
    "step", ["curl https://example.org/etcd/setup.deb.sh | bash", "/vagrant/cfssl-and-etcd.sh"]
)
def test_a_script_is_not_trusted_for_its_name(tmp_path, step):
    files = {
        "Vagrantfile": 'Vagrant.configure("2") { |c| c.vm.provision "shell", path: "a.sh" }\n',
        "a.sh": f"echo 'name: e1' > /etc/e.yml\n{step}\n{command(1)} --config-file /etc/e.yml\n",
    }
    (prepared,) = audited(write(tmp_path, files))
    assert "may change any setting" in prepared.problems[0].message
