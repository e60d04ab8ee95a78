package archivecmd

import (
	"cmp"
	"fmt"
	"math/big"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/archive/dropped"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/timetext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// droppedView is a dropped entry as one of its accounts sees it.
type droppedView struct {
	Account string `json:"account"`
	Ledger  string `json:"ledger"`
	// Sequence is the number in the old history, or 0 for a charge that only the processor knows.
	Sequence    uint64         `json:"sequence"`
	Time        string         `json:"time"`
	Kind        string         `json:"kind"`
	Change      string         `json:"change"`
	Mark        string         `json:"mark"`
	Status      dropped.Status `json:"status"`
	NewSequence uint64         `json:"new_sequence"`
	OperationID string         `json:"operation_id"`
	Caller      string         `json:"caller"`
	Reference   string         `json:"reference"`
	Note        string         `json:"note"`
	// MayConflict means that its caller's retry may be refused as a conflict.
	MayConflict bool `json:"may_conflict"`

	units int64
	scale uint32
}

// The marks of entries that must not be overlooked.
const (
	markFreeze     = "FREEZE"
	markRevocation = "REVOCATION"
	markTopUp      = "TOP-UP"
	markErasure    = "ERASURE"
)

func markOf(item *dropped.Item) string {
	switch kind := item.Entry.GetKind(); {
	case kind == ballastv1.EntryKind_ENTRY_KIND_FROZEN_SET && !opinfo.AppliedElsewhere(item.Entry):
		return markFreeze
	case kind == ballastv1.EntryKind_ENTRY_KIND_GRANT_REVOKED && item.Status != dropped.Automatic,
		kind == ballastv1.EntryKind_ENTRY_KIND_CHARGEBACK:
		return markRevocation
	case item.Entry.GetTopUp() != nil && item.Status != dropped.Automatic:
		return markTopUp
	case len(item.Entry.GetLabelKeys().GetRemoved()) > 0 && item.Status != dropped.Automatic:
		return markErasure
	}
	return ""
}

// droppedViews returns a view for each item and each of its customers' accounts, sorted by account.
func droppedViews(items []*dropped.Item) []droppedView {
	views := []droppedView{}
	for _, item := range items {
		if item.Status == dropped.Unreadable { // noteDamage names them as ranges
			continue
		}
		e := item.Entry
		accounts := []string{activity.AccountOf(e)}
		if other := e.GetCreditAccount(); other != "" && other != accounts[0] && !activity.IsSystem(other) {
			accounts = append(accounts, other)
		}
		for _, account := range accounts {
			v := droppedView{
				Account: account, Ledger: e.GetLedger(), Sequence: e.GetSequence(), Kind: activity.KindInWords(e), Mark: markOf(item),
				Status: item.Status, NewSequence: item.NewSequence, OperationID: e.GetOperationId(), Caller: e.GetCaller(),
				Reference: e.GetReference(), Note: item.Note, MayConflict: item.MayConflict(),
				units: activity.SideOf(e, account).Units, scale: e.GetScale(),
			}
			if v.units != 0 {
				v.Change = amount.Format(v.units, v.scale)
			}
			if v.Sequence != 0 {
				v.Time = timetext.Format(e.GetLogTime())
			}
			views = append(views, v)
		}
	}
	slices.SortStableFunc(views, func(x, y droppedView) int { return cmp.Compare(x.Account, y.Account) })
	return views
}

func writeDropped(a *cli.App, items []*dropped.Item) error {
	g := &render.Grid{Columns: []render.Column{
		{Name: "account"},
		{Name: "ledger", Wide: true},
		{Name: "sequence", Right: true},
		{Name: "time", Time: true, Drop: 1},
		{Name: "kind"},
		{Name: "change", Right: true},
		{Name: "mark"},
		{Name: "status"},
		{Name: "new_sequence", Right: true, Wide: true},
		{Name: "operation_id", Drop: 2},
		{Name: "caller", Wide: true},
		{Name: "reference", Wide: true},
		{Name: "note", Wide: true},
		{Name: "may_conflict", Wide: true},
	}}
	number := func(n uint64) string { return strings.TrimPrefix(fmt.Sprint(n), "0") }
	views := droppedViews(items)
	for _, v := range views {
		g.Add(v.Account, v.Ledger, number(v.Sequence), v.Time, v.Kind, v.Change, v.Mark, string(v.Status), number(v.NewSequence),
			v.OperationID, v.Caller, v.Reference, v.Note, fmt.Sprint(v.MayConflict))
	}
	return a.Write(g, views)
}

// writeOpen writes the items that need an operator. Their notes do not fit into a table.
func writeOpen(a *cli.App, items []*dropped.Item) error {
	if a.Format != render.Table {
		return writeDropped(a, items)
	}
	for _, item := range items {
		v := droppedViews([]*dropped.Item{item})[0]
		what := strings.TrimSpace(v.Kind + " " + v.Change)
		_, err := fmt.Fprintf(a.Out, "%s: %s on %q, id %q: %s\n", v.Status, what, v.Account, v.OperationID, v.Note)
		if err != nil {
			return err
		}
	}
	return nil
}

// droppedSums adds up the dropped entries of an account. Change is without what is left out.
type droppedSums struct {
	Account string   `json:"account"`
	Ledger  string   `json:"ledger"`
	Entries int      `json:"entries"`
	Change  string   `json:"change"`
	LeftOut string   `json:"left_out"`
	Marks   []string `json:"marks"`
}

func writeDroppedSums(a *cli.App, items []*dropped.Item) error {
	g := &render.Grid{Columns: []render.Column{
		{Name: "account"},
		{Name: "ledger", Wide: true},
		{Name: "entries", Right: true},
		{Name: "change", Right: true},
		{Name: "left_out", Right: true},
		{Name: "marks"},
	}}
	all := []droppedSums{}
	for views := droppedViews(items); len(views) > 0; {
		first := views[0]
		sums := droppedSums{Account: first.Account, Ledger: first.Ledger, Marks: []string{}}
		var kept, left big.Int
		for ; len(views) > 0 && views[0].Account == first.Account; views = views[1:] {
			v, sum := views[0], &kept
			if v.Status == dropped.LeftOut {
				sum = &left
			}
			sum.Add(sum, big.NewInt(v.units))
			sums.Entries++
			if v.Mark != "" && !slices.Contains(sums.Marks, v.Mark) {
				sums.Marks = append(sums.Marks, v.Mark)
			}
		}
		sums.Change = decimal(&kept, first.scale)
		sums.LeftOut = decimal(&left, first.scale)
		all = append(all, sums)
		g.Add(sums.Account, sums.Ledger, fmt.Sprint(sums.Entries), sums.Change, sums.LeftOut, strings.Join(sums.Marks, " "))
	}
	return a.Write(g, all)
}

// decimal formats a sum, which may need more than 64 bits.
func decimal(units *big.Int, scale uint32) string {
	unit := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(scale)), nil)
	return new(big.Rat).SetFrac(units, unit).FloatString(int(scale))
}

// noteLoss counts the items. The revocations of tokens have no entries, and count too.
func noteLoss(a *cli.App, loss *dropped.Loss, revokedTokens int) {
	statuses, marks := map[dropped.Status]int{}, map[string]int{markRevocation: revokedTokens}
	for _, item := range loss.Items {
		statuses[item.Status]++
		marks[markOf(item)]++
	}
	a.Note("Both histories have the entries up to %d. The old one has %d more, and ends at %s.",
		loss.Shared, len(loss.Old.Steps), timetext.Format(loss.Old.Time))
	var counts []string
	for _, status := range []dropped.Status{
		dropped.Missing, dropped.Applied, dropped.Present, dropped.LeftOut, dropped.Automatic, dropped.Refused, dropped.NotRebuilt, dropped.Check,
		dropped.Unreadable, dropped.Standby,
	} {
		if n := statuses[status]; n > 0 {
			counts = append(counts, fmt.Sprint(n, " ", strings.ReplaceAll(string(status), "_", " ")))
		}
	}
	if len(counts) > 0 {
		a.Note("%s. Among them: %s, %s, %s.", strings.Join(counts, ", "),
			render.Count(marks[markFreeze], "freeze or thaw", "freezes or thaws"),
			render.Count(marks[markRevocation], "revocation", "revocations"), render.Count(marks[markTopUp], "card payment", "card payments"))
	}
	if n := countOf(loss.Items[len(loss.Old.Steps):], dropped.Applied); n > 0 {
		a.Note("The applied ones include %s that only the processor knew.", render.Count(n, "card payment", "card payments"))
	}
	if slices.ContainsFunc(loss.Items, isSkippedErasure) {
		a.Note("Some removals of labels are left out or cannot be applied, so erased values may be back. They have the mark ERASURE.")
	}
}

func isSkippedErasure(item *dropped.Item) bool {
	skipped := []dropped.Status{dropped.LeftOut, dropped.Refused, dropped.NotRebuilt, dropped.Standby}
	return markOf(item) == markErasure && slices.Contains(skipped, item.Status)
}

// noteDamage names every gap of a damaged source, and says what is missing because of the gaps.
func noteDamage(a *cli.App, loss *dropped.Loss) {
	if stopped := loss.Old.Damage.Stopped; stopped != "" {
		a.Note("%s", stopped)
	}
	for _, finding := range loss.Old.Damage.Findings {
		a.Note("The source is damaged: %s.", finding)
	}
	for _, gap := range loss.Gaps() {
		a.Note("GAP: the cluster may lack the old entries %d to %d, because they or the names of their accounts cannot be read.",
			gap.First, gap.Last)
	}
	if loss.Old.Damage.EndUnknown {
		a.Note("The state at the old history's end is not known. So tokens were not compared, and --processor cannot look up " +
			"later top-ups.")
	}
	if loss.Incomplete() {
		a.Note("Run the command with another member's data directory or with the archive too. If one of them is undamaged, apply it first.")
	}
}

func noteStandby(a *cli.App, loss *dropped.Loss) {
	for _, ledger := range loss.OnStandby() {
		a.Note("The ledger %s is on standby, so its money and its card payments are left alone: another cluster or system has them.", ledger)
	}
}

// noteConflicts names the first operations whose retry may be a conflict.
func noteConflicts(a *cli.App, items []*dropped.Item) {
	var ids []string
	for _, item := range items {
		if item.MayConflict() {
			ids = append(ids, item.Entry.GetOperationId())
		}
	}
	if len(ids) > 0 {
		a.Note("These operations are rebuilt from their entries, so a caller's retry may be refused as a conflict. Such a retry moves no "+
			"money, and the caller must take it as done: %s.", firstOf(ids))
	}
}

// firstOf quotes the first names of a list, and counts the others.
func firstOf(names []string) string {
	const named = 10
	var words []string
	for _, name := range names[:min(len(names), named)] {
		words = append(words, fmt.Sprintf("%q", name))
	}
	if len(names) > named {
		words = append(words, fmt.Sprintf("and %d more", len(names)-named))
	}
	return strings.Join(words, ", ")
}
