"""Random numbers for walks, identical on every machine, Python version and engine.

The generator is splitmix64 (Steele, Lea, Flood: Fast splittable pseudorandom number generators, OOPSLA
2014; constants from https://prng.di.unimi.it/splitmix64.c). Choices use rejection sampling (Lemire:
Fast random integer generation in an interval, ACM TOMACS 29, 2019). Each walk has its own stream, so it
does not depend on the others.
"""

WORD_MODULUS = 2**64
HALF_WORD_MODULUS = 2**32
#: The increment of the state.
STATE_INCREMENT = 0x9E3779B97F4A7C15
#: The two multipliers that mix the state into a number.
FIRST_MULTIPLIER = 0xBF58476D1CE4E5B9
SECOND_MULTIPLIER = 0x94D049BB133111EB


def mixed(state: int) -> int:
    """The random number for a generator state."""
    state = (state ^ (state >> 30)) * FIRST_MULTIPLIER % WORD_MODULUS
    state = (state ^ (state >> 27)) * SECOND_MULTIPLIER % WORD_MODULUS
    return state ^ (state >> 31)


class Draws:
    """The random numbers of one walk. Walk k is seeded with the k-th number of the search's seed."""

    def __init__(self, seed: int, walk: int = 0) -> None:
        """walk: counted from 0."""
        self._state = mixed((seed + (walk + 1) * STATE_INCREMENT) % WORD_MODULUS)

    def number(self) -> int:
        """The next number, of 64 bits."""
        self._state = (self._state + STATE_INCREMENT) % WORD_MODULUS
        return mixed(self._state)

    def below(self, n: int) -> int:
        """A uniform choice among 0, 1 ... n - 1."""
        if n > HALF_WORD_MODULUS:
            # Only the reference engine supports this many successors.
            while True:
                number = 0
                for _ in range(-(-n.bit_length() // 64)):
                    number = number * WORD_MODULUS + self.number()
                number >>= -n.bit_length() % 64
                if number < n:
                    return number
        while True:
            product = (self.number() >> 32) * n
            if product % HALF_WORD_MODULUS >= HALF_WORD_MODULUS % n:
                return product // HALF_WORD_MODULUS
