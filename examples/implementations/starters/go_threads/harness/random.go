package harness

import (
	"math/rand"
	randv2 "math/rand/v2"
)

// runtimeSeed points into the runtime if the overlay is used.
var runtimeSeed = new(uint64)

// seeds gives one node its own random numbers, although all nodes share the global generators.
type seeds struct {
	// current seeds math/rand, and firstDraw is the first number that it yields.
	current   int64
	firstDraw int64
	// sequence yields the later seeds.
	sequence *randv2.PCG
	// scheduler is the node's value of runtimeSeed.
	scheduler uint64
}

func newSeeds(first int64) *seeds {
	s := &seeds{sequence: randv2.NewPCG(uint64(first), 0), scheduler: uint64(first)}
	s.setCurrent(first)
	return s
}

func (s *seeds) setCurrent(seed int64) {
	rand.Seed(seed)
	s.current = seed
	s.firstDraw = rand.Int63()
}

// install seeds the global generators before an input.
func (s *seeds) install() {
	rand.Seed(s.current)
	*runtimeSeed = s.scheduler
}

// advance chooses new seeds after an input. An input that drew nothing keeps them, so that its
// removal from a run changes no later draw.
func (s *seeds) advance() {
	s.scheduler = *runtimeSeed
	if rand.Int63() != s.firstDraw {
		s.setCurrent(int64(s.sequence.Uint64()))
	}
}
