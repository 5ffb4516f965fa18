"""The random numbers of walks: the published ones, unbiased, and the same in compiled code."""

from collections import Counter
from ctypes import CFUNCTYPE, c_int64
from itertools import pairwise
from random import Random

import pytest

from splitbrain.search.splitmix import (
    HALF_WORD_MODULUS,
    STATE_INCREMENT,
    WORD_MODULUS,
    Draws,
    mixed,
)
from splitbrain.table.kernels.random_walks import begin_walk, randbelow
from splitbrain.table.native.buffer import Block
from splitbrain.table.native.compiler import object_code
from splitbrain.table.native.kernel import kernel
from splitbrain.table.native.kernel_cache import ENTRY
from splitbrain.table.native.link import load
from splitbrain.table.native.record import Int64_1D, Uint64_1D
from splitbrain.table.native.translation import translate


def test_the_numbers_are_those_of_splitmix64() -> None:
    """The first of seed 1234567, as Rosetta Code lists them for this generator."""
    published = [6457827717110365317, 3203168211198807973, 9817491932198370423]
    assert [mixed((1234567 + k * STATE_INCREMENT) % WORD_MODULUS) for k in (1, 2, 3)] == published


def test_each_walk_begins_with_a_number_of_the_seed() -> None:
    """Walk k draws from the generator whose seed is number k of the seed."""
    for walk, begin in enumerate([6457827717110365317, 3203168211198807973]):
        assert Draws(1234567, walk).number() == mixed((begin + STATE_INCREMENT) % WORD_MODULUS)


def numbers(wanted: list[int]) -> Draws:
    """Draws that give these numbers."""

    class Given(Draws):
        def number(self) -> int:
            return wanted.pop(0) << 32

    return Given(0)


def test_a_draw_that_would_cause_bias_is_repeated() -> None:
    """Of 2**32 numbers, 3 get 1431655765 each; the one left over, 0, is thrown away."""
    assert HALF_WORD_MODULUS % 3 == 1
    third = HALF_WORD_MODULUS // 3
    assert numbers([0, third + 1]).below(3) == 1
    # The least that is kept: three times this is 1 more than twice 2**32.
    assert numbers([2 * third + 1, 1]).below(3) == 2
    assert [numbers([x]).below(3) for x in (1, third, third + 1, HALF_WORD_MODULUS - 1)] == [
        0,
        0,
        1,
        2,
    ]


@pytest.mark.release
@pytest.mark.parametrize("n", [1, 2, 3, 7, 100])
def test_each_choice_comes_as_often_as_any_other(n: int) -> None:
    """Within five standard deviations."""
    draws, times = Draws(n), 2_000
    found = Counter(draws.below(n) for _ in range(times * n))
    assert set(found) == set(range(n))
    assert all(abs(count - times) < 5 * times**0.5 for count in found.values())


def test_a_choice_does_not_predict_the_next() -> None:
    draws = Draws(1)
    found = Counter(pairwise(draws.below(4) for _ in range(16_001)))
    assert len(found) == 16 and all(abs(count - 1000) < 150 for count in found.values())


@kernel
def drawn(draws: Uint64_1D, sizes: Int64_1D, codes: Int64_1D, walk: int) -> None:
    """Draws one of each of these sizes in a walk. draws: (1,) uint64, the seed."""
    state = begin_walk(draws[0], walk)
    for x in range(sizes.shape[0]):
        codes[x], state = randbelow(state, sizes[x])


def test_compiled_code_draws_the_same() -> None:
    """Of 2**31 + 1 choices nearly every second number is thrown away, and another drawn."""
    random = Random(5)
    sizes = [
        1,
        2,
        3,
        20,
        1000,
        HALF_WORD_MODULUS - 1,
        HALF_WORD_MODULUS,
        HALF_WORD_MODULUS // 2 + 1,
        HALF_WORD_MODULUS // 2 + 1,
        HALF_WORD_MODULUS // 2 + 1,
    ]
    asked = [
        (random.randrange(-(2**70), 2**70), random.randrange(10**7), random.choices(sizes, k=20))
        for _ in range(200)
    ]
    code = object_code(str(translate(drawn)))
    draw = CFUNCTYPE(c_int64, *[c_int64] * 4)(load(code, ENTRY))
    for seed, walk, most in asked:
        codes = Block("int64", len(most))
        seeds, sizes_asked = (
            Block.from_values("uint64", [seed % WORD_MODULUS]),
            Block.from_values("int64", most),
        )
        draw(seeds.head, sizes_asked.head, codes.head, walk)
        draws = Draws(seed, walk)
        assert codes.flat.tolist() == [draws.below(n) for n in most]


def test_draws_cover_a_range_wider_than_64_bits() -> None:
    draws, n = Draws(7), 3 << 70
    found = [draws.below(n) for _ in range(300)]
    assert 0 <= min(found) < n // 20 and n - n // 20 < max(found) < n
