"""The model's verdicts agree with client-go's elector, which runs in virtual time."""

import json
import os
import re
import shutil
import subprocess
from itertools import product
from pathlib import Path

import pytest

from splitbrain import check
from splitbrain.models.kubernetes_lease.model import KubernetesLease

DEFAULTS = {"lease_duration": 15, "renew_deadline": 10, "retry_period": 2, "client_timeout": 5}
DURATIONS = [
    DEFAULTS,
    DEFAULTS | {"lease_duration": 11},
    DEFAULTS | {"client_timeout": 2},
    {"lease_duration": 20, "renew_deadline": 9, "retry_period": 4, "client_timeout": 30},
]
SCENARIOS = [
    *(
        durations | {"fault": fault, "reaction_time": seconds, "release_on_cancel": release}
        for durations, release in product(DURATIONS, (False, True))
        for fault, times in (("partition", (0, 1, 2, 3, 4, 7, 8)), ("cancellation", (0, 1, 25)))
        for seconds in times
    ),
    *(DEFAULTS | {"fault": "lost request", "client_timeout": n} for n in (0, 1, 5, 9, 10, 30)),
    *(DEFAULTS | {"fault": "none", "identity": identity} for identity in ("unique", "shared")),
]


def is_violated(fault, **parameters):
    lost = fault == "lost request"
    report = check(
        KubernetesLease(lost_requests=int(lost), **parameters),
        properties=["a_working_leader_is_not_deposed" if lost else "one_leader"],
        crashes=0,
        restarts=0,
        partitions=int(fault == "partition"),
        requests=int(fault == "cancellation"),
    )
    return {"violated": True, "holds": False}[report.verdict]


def copy_elector(module):
    """Copy the elector without the real locks, whose imports take minutes to compile."""
    download = ["go", "mod", "download", "-json", "k8s.io/client-go@v0.37.4"]
    folder = json.loads(subprocess.check_output(download, cwd=module.parent))["Dir"]
    source, prefix = Path(folder, "tools/leaderelection"), "k8s.io/client-go/tools/leaderelection/"
    for package in ("leaderelection", "resourcelock"):
        (module / package).mkdir()
    for name in ("leaderelection.go", "healthzadaptor.go", "metrics.go"):
        text = (source / name).read_text().replace(prefix, "client_go/")
        (module / "leaderelection" / name).write_text(text)
    text = (source / "resourcelock/interface.go").read_text()
    types = re.findall(r"(?ms)^type (?:LeaderElectionRecord|Interface) .*?^}", text)
    head = 'package resourcelock; import ("context"; metav1 "k8s.io/apimachinery/pkg/apis/meta/v1")'
    text = "\n".join([head, *types]).replace("v1.CoordinatedLeaseStrategy", "string")
    (module / "resourcelock/interface.go").write_text(text)


@pytest.mark.release
@pytest.mark.skipif(not shutil.which("go"), reason="needs go")
def test_the_verdicts_agree_with_the_real_elector(tmp_path):
    module = shutil.copytree(Path(__file__).parent / "client_go", tmp_path / "module")
    copy_elector(module)
    files = {"SCENARIOS": tmp_path / "in.json", "OBSERVATIONS": tmp_path / "out.json"}
    files["SCENARIOS"].write_text(json.dumps(SCENARIOS))
    # Go's build cache would be under XDG_CACHE_HOME, which the tests point at /dev/null.
    environment = {name: value for name, value in os.environ.items() if name != "XDG_CACHE_HOME"}
    # Without optimisation, the Kubernetes packages compile much faster.
    command = ["go", "test", "-mod=mod", "-vet=off", "-count=1", "-gcflags=k8s.io/...=-N -l"]
    subprocess.run(command, cwd=module, env=environment | files, check=True)

    observations = json.loads(files["OBSERVATIONS"].read_text())
    real = [
        observed["stopped" if scenario["fault"] == "lost request" else "two_leaders"]
        for scenario, observed in zip(SCENARIOS, observations, strict=True)
    ]
    assert set(real) == {False, True}
    assert [s for s, seen in zip(SCENARIOS, real, strict=True) if is_violated(**s) != seen] == []
