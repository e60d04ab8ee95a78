//go:build !linux || portable

package testcluster

// awaitStop returns at once. Without waitid, waiting could take the exit code of a process that
// ends.
func awaitStop(int) error { return nil }
