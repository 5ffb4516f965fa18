"""Finds the nodes in a tree of files, and the files that were not read.

`inventory.py` lists the files, and classifies them by the platforms in `registry.py`.
`resolution.py` and `assembly.py` layer the settings of file, image and command line into a `Node`.
"""
