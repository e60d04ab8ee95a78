package status

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/server/servertest/fakes"
)

func TestAVoterIsUnreachableAfterSeveralFailuresInARow(t *testing.T) {
	cluster := fakes.NewRaft()
	cluster.Configuration.Servers = []raft.Server{fakes.Voter(fakes.IDA), fakes.Voter(fakes.IDB), fakes.NonVoter(fakes.IDC)}
	var failure error
	r := &Reachability{Raft: cluster, Self: fakes.IDA, Probe: func(context.Context, raft.ServerID, raft.ServerAddress) (time.Time, error) {
		return time.Time{}, failure
	}}
	const probes, want = "xx.xxxx.", ".....bb."
	const wantPauses = "ss.ss..."
	got, pauses := "", ""
	for _, probe := range probes {
		failure = map[rune]error{'x': errors.New("refused")}[probe]
		r.round(t.Context())
		names := ""
		for _, c := range r.Conditions() {
			names += c.Member
		}
		got += map[bool]string{true: ".", false: names}[names == ""]
		pauses += map[time.Duration]string{reachAgain: "s", reachEvery: "."}[r.pause()]
	}
	if pauses != wantPauses {
		t.Errorf("the probes %s gave the short pauses %s, want %s", probes, pauses, wantPauses)
	}
	if got != want {
		t.Errorf("the probes %s gave %s, want %s", probes, got, want)
	}
}
