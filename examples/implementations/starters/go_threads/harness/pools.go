package harness

import _ "unsafe" // For go:linkname.

// Go keeps these three functions linkable: see go.dev/issue/67401.

//go:linkname poolCleanup sync.poolCleanup
func poolCleanup()

//go:linkname procPin runtime.procPin
func procPin() int

//go:linkname procUnpin runtime.procUnpin
func procUnpin()

// emptyPools empties every sync.Pool, as two garbage collections would, at a fraction of their cost.
// Otherwise a pool would pass the timers and channels of one bubble to another, which is fatal.
func emptyPools() {
	// No other goroutine may run meanwhile. There is one processor, so pinning it is enough.
	procPin()
	poolCleanup()
	poolCleanup()
	procUnpin()
}
