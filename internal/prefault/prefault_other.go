//go:build !linux || portable

// Package prefault asks Linux for memory before it is used. On other systems, the memory faults in
// as usual.
package prefault

// Ahead does nothing on this system.
func Ahead[T any]([]T) {}
