//go:build !linux

package main

// giveWay does nothing, because only Linux runs production.
func giveWay() error { return nil }
