"""The projects that `splitbrain new --adapter` copies. Installed as `splitbrain.starters`.

`go_threads` does not build in place: `new` completes its harness with `debug.go` and `plan_*.go` from
`go/harness`.
"""
