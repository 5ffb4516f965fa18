package harness

import (
	"os"
	"syscall"
)

// redirectStderr redirects the runtime's own output, which ignores os.Stderr.
func redirectStderr(file *os.File) error {
	setStdHandle := syscall.NewLazyDLL("kernel32.dll").NewProc("SetStdHandle")
	stream := syscall.STD_ERROR_HANDLE
	succeeded, _, err := setStdHandle.Call(uintptr(stream), file.Fd())
	if succeeded == 0 {
		return err
	}
	return nil
}
