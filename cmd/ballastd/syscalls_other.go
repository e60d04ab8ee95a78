//go:build !linux || portable

package main

import "github.com/hashicorp/go-hclog"

// logRefusedCalls does nothing, because only Linux filters system calls.
func logRefusedCalls(hclog.Logger) {}
