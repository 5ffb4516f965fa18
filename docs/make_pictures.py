"""Redraws the pictures that need a search. `make_pages.py` draws those of the catalogues."""

import shutil
from contextlib import chdir
from pathlib import Path
from tempfile import TemporaryDirectory

from splitbrain.cli.main import run

ROOT = Path(__file__).resolve().parent.parent
COMMANDS = {
    "split-brain": "check elasticsearch --config examples/elasticsearch-unsafe.yml",
    "two-leaders": "check examples/tutorial.py --crashes 1 --restarts 1",
    "job-queue": "check examples/job_queue.py --property done_once",
    "fencing-token": "check examples/fencing_token.py --set fencing=false",
    "nightly-job": "check examples/nightly_job.py --pauses 1 --set races=0 --set late_starts=0",
    "lease": "check examples/lease.py --drifts 1",
    "replicated-register": "check examples/replicated_register.py --set write_back=false",
    "zab-by-zxid": "check examples/zab_by_zxid.py --property skipped_is_discarded",
    "states": "graph raft --nodes 2 --set terms=1 --requests 0 --symmetry",
}

if __name__ == "__main__":
    with chdir(ROOT), TemporaryDirectory() as folder:
        for name, command in COMMANDS.items():
            assert run([*command.split(), "--out", f"docs/images/{name}.svg"]) in (0, 12), command
        run(["audit", "examples/infrastructure", "--out", folder])
        shutil.copyfile(Path(folder, "search.svg"), "docs/images/audit.svg")
