"""An abstract interpreter for shell scripts, over a virtual file system. Nothing is executed.

`parser` builds the `syntax` tree. `interpreter` maps a `state` to the states that may follow, and
`merging` joins them. `dispatch` decides what a command is. `text` represents unknown values.
"""
