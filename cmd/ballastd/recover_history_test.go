package main

import (
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/copies"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/offline"
)

func TestEveryAdviceCountsMissingHistoryAsALoss(t *testing.T) {
	whole := &offline.Survivor{Identity: datadir.Identity{Name: "n1"}, Dir: "/old", Index: 8, History: copies.Holding{End: 80}}
	lacking := &offline.Survivor{
		Identity: datadir.Identity{Name: "n2"}, Index: 9, History: copies.Holding{End: 90, Missing: copies.Ranges{{First: 1, Last: 50}}},
	}
	on := func(own, other *offline.Survivor, steps ...offline.Step) *recoveryText {
		return &recoveryText{Recovery: &offline.Recovery{Survivor: own, Compared: []*offline.Survivor{other}, Steps: steps}}
	}
	newer := &offline.NewerError{Newer: lacking, Own: whole}
	for text, wanted := range map[string][]string{
		on(lacking, whole, offline.Recover).statement(nil):              {"Also lost:      entries 1 to 50", "n1 has entries", "keep all other"},
		on(lacking, whole).outcome(offline.Done{Step: offline.Recover}): {"ballast history fill /old"},
		on(whole, lacking, offline.SetAside).statement(nil):             {"n2 lacks entries 1 to 50", "nothing is lost"},
		on(whole, lacking).statement(newer):                             {"it lacks entries 1 to 50"},
		newer.Error():                                                   {"keep this disk"},
	} {
		for _, want := range wanted {
			if !strings.Contains(text, want) {
				t.Errorf("it does not say %q:\n%s", want, text)
			}
		}
	}
}
