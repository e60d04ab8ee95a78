// Package clusterpin keeps a caller in its cluster. An address that a caller has learned may belong
// to another cluster later. So each request to such an address names the cluster that it is meant
// for, and a member of any other cluster refuses it.
package clusterpin

import (
	"strconv"
	"strings"
)

// Header carries a Pin's text in a gRPC call.
const Header = "ballast-cluster"

// Pin names a cluster, and how often it was restored or recovered under its id.
type Pin struct {
	ClusterID string
	Epoch     uint64
}

// String returns the text that requests carry.
func (p Pin) String() string { return p.ClusterID + "." + strconv.FormatUint(p.Epoch, 10) }

// Admits reports whether a member of p may serve a request that carries this text. A caller follows
// its cluster through a restore, but never returns to members that the restore has left behind.
func (p Pin) Admits(text string) bool {
	id, number, _ := strings.Cut(text, ".")
	epoch, err := strconv.ParseUint(number, 10, 64)
	return err == nil && id == p.ClusterID && epoch <= p.Epoch
}

// Refusal is a member's answer to a request that its pin does not admit.
const Refusal = "this address belongs to another cluster than the caller has learned, or to a member from before a restore: " +
	"give the caller the present addresses of its cluster"
