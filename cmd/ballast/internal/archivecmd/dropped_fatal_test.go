package archivecmd

import (
	"strings"
	"testing"

	"github.com/ballastdb/ballast/archive/dropped"
	"github.com/ballastdb/ballast/archive/oldhistory"
	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// A member of 0.11.0 leaves no record of its crash, and neither does one that has stayed up.
func TestUnappliedOperationsGoOnlyToTheProgramThatHasTriedThem(t *testing.T) {
	item := &dropped.Item{Entry: &ballastv1.Entry{Sequence: 8}}
	for _, test := range []struct {
		after   uint64
		status  dropped.Status
		program string
		refused bool
	}{
		{7, dropped.Missing, "0.11.0", true},
		{7, dropped.Missing, "0.12.0", false},
		{7, dropped.LeftOut, "0.11.0", false},
		{8, dropped.Missing, "0.11.0", false},
	} {
		item.Status = test.status
		old := &oldhistory.Rest{Damage: oldhistory.Damage{Doubt: &oldhistory.Doubt{After: test.after, SafeFor: "0.12.0"}}}
		members := []client.MemberStatus{{}, {Status: &ballastv1.StatusResponse{Name: "node-2", Version: test.program}}}
		err := refuseDoubtful(&dropped.Loss{Old: old, Items: []*dropped.Item{item}}, members)
		if refused := err != nil && strings.Contains(err.Error(), "node-2, which runs 0.11.0"); refused != test.refused {
			t.Errorf("%+v: %v", test, err)
		}
	}
}
