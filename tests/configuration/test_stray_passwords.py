"""A password that is pasted on the line after its key is not printed as a setting's name."""

import pytest

from splitbrain.configuration.rules.validation import unmodelled
from tests.support.systems import audited, write

FILES = {
    "server.properties": "broker.id=1\nzookeeper.connect=z:2181\nlog.dirs=/d\nssl.key.password=\n",
    "zoo.cfg": "tickTime=2000\ndataDir=/d\nclientPort=2181\nssl.keyStore.password=\n\n",
    "redis.conf": "cluster-enabled yes\nappendonly yes\nrequirepass\n",
    "sentinel.conf": "sentinel monitor m 10.0.0.1 6379 2\nsentinel auth-pass m\n",
    "broker.conf": "brokerName=a\nbrokerId=0\nbrokerClusterName=c\nsecretKey=\n",
    "mongod.conf": "dbpath=/d\nreplSet=a\nsslPEMKeyPassword=\n",
}


@pytest.mark.parametrize("name", FILES)
@pytest.mark.parametrize("password", ["zqx", "zqx=zqx", "$zqx", "zqx zqx"])
def test_no_finding_has_it(tmp_path, name, password):
    (row,) = audited(write(tmp_path, {name: f"{FILES[name]}{password}\nnovelty 1\n"}) / name)
    listed = [entry.setting for entry in unmodelled(row.target.cluster, row.target.system.schema)]
    texts = [*(d.text for d in (*row.problems, *row.warnings)), *(s.name + s.text for s in listed)]
    assert "zqx" not in str(texts) and "novelty" in str(texts)


@pytest.mark.parametrize("option", ["--verbose", "--format=json", "--format=sarif"])
def test_no_report_has_it(tmp_path, command, option):
    command("audit", write(tmp_path, {"zoo.cfg": FILES["zoo.cfg"] + "zqx\n"}), option)
    assert "zqx" not in command.out + command.err and "***" in command.out
