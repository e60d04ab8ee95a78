package client

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
)

const handOverAdvice = "if that cluster was split or restored under a new id, pass the file's content to the right client's " +
	"RepeatCharge, and then delete the file. See docs/reference/charges.md#several-clusters"

// chargeOrigin says for which cluster a file was written. Some stored files say nothing.
type chargeOrigin struct {
	// Cluster is the cluster's id. It is empty if the writer had not reached its cluster.
	Cluster string `json:"cluster,omitempty"`
	// Endpoints are the writer's addresses, sorted and in lower case.
	Endpoints []string `json:"endpoints,omitempty"`
}

func newChargeOrigin(endpoints []string) chargeOrigin {
	var o chargeOrigin
	for _, endpoint := range endpoints {
		o.Endpoints = append(o.Endpoints, strings.ToLower(endpoint))
	}
	slices.Sort(o.Endpoints)
	return o
}

// name returns the cluster's id, or else its addresses.
func (o chargeOrigin) name() string { return cmp.Or(o.Cluster, strings.Join(o.Endpoints, ",")) }

// tag makes a file's name differ from that of another cluster's file for the same id.
func (o chargeOrigin) tag() string {
	sum := sha256.Sum256([]byte(o.name()))
	return "-" + hex.EncodeToString(sum[:4])
}

// owns reports whether a file is certainly for this client's cluster. The addresses decide only if
// the file has no id.
func (o chargeOrigin) owns(file chargeOrigin) bool {
	if file.Cluster != "" {
		return file.Cluster == o.Cluster
	}
	return slices.ContainsFunc(file.Endpoints, func(endpoint string) bool { return slices.Contains(o.Endpoints, endpoint) })
}
