"""Random numbers for walks, identical on every machine, Python version and engine.

The generator is splitmix64 (Steele, Lea, Flood: Fast splittable pseudorandom number generators, OOPSLA
2014; constants from https://prng.di.unimi.it/splitmix64.c). Choices use rejection sampling (Lemire:
Fast random integer generation in an interval, ACM TOMACS 29, 2019). Each walk has its own stream, so it
does not depend on the others.
"""

WORD = 2**64
HALF = 2**32
#: The increment of the state.
STEP = 0x9E3779B97F4A7C15
#: The two multipliers that mix the state into a number.
FIRST = 0xBF58476D1CE4E5B9
SECOND = 0x94D049BB133111EB


def mixed(state: int) -> int:
    """The random number for a generator state."""
    state = (state ^ (state >> 30)) * FIRST % WORD
    state = (state ^ (state >> 27)) * SECOND % WORD
    return state ^ (state >> 31)


class Draws:
    """The random numbers of one walk. Walk k is seeded with the k-th number of the search's seed."""

    def __init__(self, seed: int, walk: int = 0) -> None:
        """walk: counted from 0."""
        self._state = mixed((seed + (walk + 1) * STEP) % WORD)

    def number(self) -> int:
        """The next number, of 64 bits."""
        self._state = (self._state + STEP) % WORD
        return mixed(self._state)

    def below(self, n: int) -> int:
        """A uniform choice among 0, 1 ... n - 1."""
        if n > HALF:
            # Only the reference engine supports this many successors.
            while True:
                number = 0
                for _ in range(-(-n.bit_length() // 64)):
                    number = number * WORD + self.number()
                number >>= -n.bit_length() % 64
                if number < n:
                    return number
        while True:
            product = (self.number() >> 32) * n
            if product % HALF >= HALF % n:
                return product // HALF
