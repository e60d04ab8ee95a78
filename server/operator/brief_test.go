package operator_test

import (
	"testing"

	"google.golang.org/grpc/metadata"

	"github.com/ballastdb/ballast/internal/moneywire"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/servertest"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

func TestABriefStatusSaysOnlyWhoLeads(t *testing.T) {
	m := servertest.New(t, nil)
	m.Servers(fakes.Voter(fakes.IDA), fakes.NonVoter(fakes.IDB))
	s, err := m.Operator.Status(metadata.AppendToOutgoingContext(fakes.Context(t), moneywire.BriefHeader, "1"), &ballastv1.StatusRequest{})
	if err != nil || s.GetName() != "a" || s.GetLeader() != "a" || s.GetTerm() != 5 || s.GetLastContact() == nil ||
		len(s.GetMembers()) != 2 || s.GetMembers()[0].GetClientAddress() == "" || s.GetState() != "" {
		t.Errorf("the status is %v, %v", s, err)
	}
}
