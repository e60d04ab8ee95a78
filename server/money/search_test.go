package money_test

import (
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/pace"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/servertest"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// It is not parallel, because the callers of all tests count for the whole process.
func TestSearchDoesNotSlowDownTheNextOne(t *testing.T) {
	m := servertest.New(t, nil)
	m.Open(t, "alice")
	for pace.HasCallers() {
		time.Sleep(10 * time.Millisecond)
	}
	counted, err := m.Money.ListAccounts(fakes.Context(t), &ballastv1.ListAccountsRequest{Count: new(true)})
	if err != nil || counted.GetTotal() != 1 {
		t.Fatalf("%v, %v", counted, err)
	}
	if pace.HasCallers() {
		t.Error("the next search would give way to this one")
	}
}
