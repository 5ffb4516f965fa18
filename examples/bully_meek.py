"""Bully with one rule broken: a node follows any winner, even a lower one."""

from attrs import frozen
from bully import Bully


@frozen
class Meek(Bully):
    def accepts(self, s, winner):
        return True
