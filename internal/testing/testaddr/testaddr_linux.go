//go:build !portable

// Package testaddr gives tests loopback addresses that no other test uses.
//
// A test chooses a random host of 127.0.0.0/8, and uses the default ports on it. macOS has only
// 127.0.0.1, so there each pair of host and port stands for a free port of that address.
package testaddr

import "fmt"

// Of returns the address that stands for a port of a loopback host.
func Of(host string, port int) string { return fmt.Sprintf("%s:%d", host, port) }
