package main

import (
	cryptorand "crypto/rand"
	"math/rand/v2"
)

// random makes every choice of one walk.
type random struct{ *rand.Rand }

// newRandom also replaces crypto/rand, from which the library draws its election timeouts.
func newRandom(seed, walk uint64) random {
	r := random{rand.New(rand.NewPCG(seed, walk))}
	cryptorand.Reader = r
	return r
}

func (r random) Read(buffer []byte) (int, error) {
	for i := range buffer {
		buffer[i] = byte(r.Uint32())
	}
	return len(buffer), nil
}

func pick[T any](r random, values ...T) T {
	return values[r.IntN(len(values))]
}
