package workerkind

import (
	"crypto/rand"
	"fmt"
	"os"
	"strings"
)

// The holder of a sink is a text that names one process, and ends with the digest of its route:
// its target and its filter.
const routeMark = " route:"

// NewHolder returns the text with which this process holds a sink. It has at most 80 bytes.
func NewHolder(route [6]byte) string {
	host, _ := os.Hostname() // only people read it
	return fmt.Sprintf("%.46s/%d/%.6s%s%x", host, os.Getpid(), rand.Text(), routeMark, route)
}

// HolderName returns a holder without its digest.
func HolderName(holder string) string {
	name, _, _ := strings.Cut(holder, routeMark)
	return name
}

// OnlyRoute returns a holder without its name. That text holds no lease, but a process with the
// same route may take the sink sooner than others.
func OnlyRoute(holder string) string { return strings.TrimPrefix(holder, HolderName(holder)) }

// RoutesDiffer reports whether two holders are known to have different targets or filters.
func RoutesDiffer(a, b string) bool {
	_, ofA, hasA := strings.Cut(a, routeMark)
	_, ofB, hasB := strings.Cut(b, routeMark)
	return hasA && hasB && ofA != ofB
}
