"""The projects that `splitbrain new --adapter` copies. Installed as `splitbrain.starters`."""
