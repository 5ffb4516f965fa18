//go:build unix

package harness

import (
	"errors"
	"os"
	"syscall"
)

// redirectStderr also redirects the runtime's own output, which ignores os.Stderr.
func redirectStderr(file *os.File) error {
	// Some platforms have no Dup2. Dup takes the lowest free descriptor.
	if err := syscall.Close(syscall.Stderr); err != nil {
		return err
	}
	descriptor, err := syscall.Dup(int(file.Fd()))
	if err == nil && descriptor != syscall.Stderr {
		err = errors.New("another file has taken the place of stderr")
	}
	if err != nil {
		// The caller must still be able to print the error.
		os.Stderr = file
	}
	return err
}
