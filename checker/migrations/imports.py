"""Import this module first in a script that imports `checker`, `models`, `properties` or `traces`."""

from splitbrain.loading.source_import import install_finder

install_finder()
