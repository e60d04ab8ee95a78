package offline

import (
	"fmt"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/server/datadir"
)

func TestNoRecoveryWhileAMemberRunsOnAReplacedDirectory(t *testing.T) {
	member := func(name string, incarnation byte, index uint64) *Survivor {
		return &Survivor{Identity: datadir.Identity{Name: name, Incarnation: [16]byte{incarnation}}, Running: true, Index: index}
	}
	old, own := member("a", 1, 5), member("c", 1, 20)
	for _, s := range []*Survivor{member("a", 2, 0), member("b", 1, 0), own} {
		own.Members = append(own.Members, raft.Server{ID: s.id()})
	}
	r := &Recovery{Survivor: own, Compared: []*Survivor{old}}
	if err := r.decide(); len(r.Steps) > 0 || !strings.Contains(fmt.Sprint(err), "a runs on a data directory that a newer one has replaced") {
		t.Errorf("offered %v: %v", r.Steps, err)
	}
	r.Compared = nil
	if err := r.decide(); err != nil || len(r.Steps) != 1 {
		t.Errorf("with that member stopped, offered %v: %v", r.Steps, err)
	}
}
