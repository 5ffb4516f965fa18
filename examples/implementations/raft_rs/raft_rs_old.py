"""raft-rs 0.6.0, in which the caller of `request_snapshot` chooses the index.

The driver passes the follower's commit index. Everything else is as in `raft_rs.py`.
"""

import raft_rs


class OldRaftRs(raft_rs.RaftRs):
    build_command = ("cargo", "build", "--bin=driver", "--features", "old")
    command = ("cargo", "run", "--quiet", "--features", "old")
