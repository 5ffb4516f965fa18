"""openraft 0.10.0-alpha.24. Everything else is as in `openraft.py`."""

import openraft


class OldOpenRaft(openraft.OpenRaft):
    build_command = ("cargo", "build", "--target-dir=target", "--manifest-path=old/Cargo.toml")
    command = ("target/debug/driver-old",)
    # This release uses `futures::select!`, whose global random generator cannot be reset.
    process_per_node = True
