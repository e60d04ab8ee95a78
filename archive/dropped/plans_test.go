package dropped

import (
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestAScheduledGrantIsRebuiltFromItsEntry(t *testing.T) {
	e := &ballastv1.Entry{Kind: ballastv1.EntryKind_ENTRY_KIND_GRANT_SCHEDULED, CreditAccount: "ann", Grant: &ballastv1.GrantChange{
		Amount: 7, Only: []string{"video"}, StartsAt: new(int64(1000)), ExpiresAt: 2000, Warn: new(int64(5)),
	}}
	want := client.NewCreateGrant("ann", 7, client.GrantTerms{Priority: new(uint32), Expires: client.Expiry{At: time.Unix(0, 2000)}},
		client.WithOnly("video"), client.WithStart(time.Unix(0, 1000)), client.WithWarning(5))
	if got := rebuild(e); !proto.Equal(got, &ballastv1.Operation{Kind: want.GetKind()}) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// A newer setting keeps an older one from being applied, but only that of the same allowance.
func TestEachAllowanceIsASettingOfItsOwn(t *testing.T) {
	set := func(name string) setting {
		return settingOf(&ballastv1.Entry{
			Kind: ballastv1.EntryKind_ENTRY_KIND_ALLOWANCE_SET, CreditAccount: "ann", Allowance: &ballastv1.SetAllowance{Name: &name},
		})
	}
	if set("images") == set("") {
		t.Error("two allowances count as one setting")
	}
}

// After a restore, the mover may bring new ids before the dropped ones are applied.
func TestAppliedIDsAreNoSettings(t *testing.T) {
	record := func(id string) *ballastv1.Entry {
		return &ballastv1.Entry{
			Kind: ballastv1.EntryKind_ENTRY_KIND_FROZEN_SET, OperationId: id, CreditAccount: "@usd/credits", Reference: "@applied",
		}
	}
	item := &Item{Status: Missing}
	item.Entry = record("paid:1")
	a := &applier{Loss: &Loss{live: newLive(nil, 0, []*Item{item})}}
	a.live.see(record("paid:2"))
	a.refuseIfOutdated(item)
	if item.Status != Missing {
		t.Errorf("%s: %s", item.Status, item.Note)
	}
}

func TestASuspensionIsNotRebuiltAsAFreeze(t *testing.T) {
	e := &ballastv1.Entry{
		Kind: ballastv1.EntryKind_ENTRY_KIND_FROZEN_SET, CreditAccount: "ann", Freeze: &ballastv1.FreezeAfter{Frozen: true, Suspended: new(true)},
	}
	want := client.NewSetFrozen("ann", client.Suspended)
	if got := rebuild(e); !proto.Equal(got, &ballastv1.Operation{Kind: want.GetKind()}) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestTheRemovalOfAPriceIsRebuilt(t *testing.T) {
	policy := &ballastv1.SetTopUpPolicy{Account: "ann", Threshold: 1, Amount: 5, SourceAccount: "@usd/credits", Remove: []string{"price"}}
	got := rebuild(&ballastv1.Entry{Kind: ballastv1.EntryKind_ENTRY_KIND_TOP_UP_POLICY_SET, TopUpPolicy: policy}).GetSetTopUpPolicy()
	if !opinfo.RemovesPrice(got) || opinfo.CheckRemove(got) != nil {
		t.Errorf("got %v", got)
	}
}
