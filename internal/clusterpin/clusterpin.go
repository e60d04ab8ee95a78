// Package clusterpin keeps a caller in its cluster. An address that a caller knows may belong to
// another cluster later. So each request names the cluster that it is meant for, and a member of
// any other cluster refuses it.
package clusterpin

import (
	"strconv"
	"strings"
)

// Header carries a Pin's text in a gRPC call, and in the answer to a call that has none.
const Header = "ballast-cluster"

// Pin names a cluster, and how often it was restored or recovered under its id.
type Pin struct {
	ClusterID string
	Epoch     uint64
}

// String returns the text that requests carry.
func (p Pin) String() string { return p.ClusterID + "." + strconv.FormatUint(p.Epoch, 10) }

// Parse reads the text of a Pin.
func Parse(text string) (pin Pin, ok bool) {
	id, number, _ := strings.Cut(text, ".")
	epoch, err := strconv.ParseUint(number, 10, 64)
	return Pin{ClusterID: id, Epoch: epoch}, err == nil
}

// Serves reports whether a member of p may serve a caller with this pin. A caller follows its
// cluster through a restore, but never returns to members that the restore has left behind.
func (p Pin) Serves(caller Pin) bool {
	return caller.ClusterID == p.ClusterID && caller.Epoch <= p.Epoch
}

// Admits is Serves for the text that a request carries.
func (p Pin) Admits(text string) bool {
	caller, ok := Parse(text)
	return ok && p.Serves(caller)
}

// Refusal is a member's answer to a request that its pin does not admit. The Go library
// recognises the refusal by this text, also in other releases.
const Refusal = "this address belongs to another cluster than the caller has learned, or to a member from before a restore: " +
	"give the caller the present addresses of its cluster"
