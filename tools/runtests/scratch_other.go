//go:build !linux

package main

// scratch returns "", because only Linux has a directory in memory.
func scratch() string { return "" }
