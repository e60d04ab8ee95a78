package health

import (
	"slices"
	"testing"

	"github.com/hashicorp/raft"
)

func TestHTTPAddressesAreThoseThatCallersCanUse(t *testing.T) {
	m := &Monitor{peers: map[raft.ServerID]*peer{
		"elsewhere":          {address: "b.example:7401", httpAddress: "b.example:7431"},
		"without HTTP":       {address: "c.example:7401"},
		"on its own machine": {address: "d.example:7401", httpAddress: "127.0.0.1:7431"},
		"on this machine":    {address: "127.0.0.1:7402", httpAddress: "127.0.0.1:7432"},
	}}
	m.noteHTTPAddresses()
	if got, want := m.HTTPAddresses(), []string{"127.0.0.1:7432", "b.example:7431"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
