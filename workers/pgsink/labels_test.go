package pgsink

import (
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/pgtest"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// labeled is a book in which one account's label has changed. tests/import has a real cluster.
type labeled struct {
	*book
	t      *testing.T
	config Config
	// account is what the cluster answers, after the answers in first.
	account *ballastv1.Account
	first   []*ballastv1.Account
}

func newLabeled(t *testing.T) *labeled {
	l := &labeled{book: newBook(1).grow(20), t: t, config: configOf(pgtest.Start(t).Database(t, "books"), "ballast")}
	opened := slices.IndexFunc(l.entries, func(e *ballastv1.Entry) bool { return e.Kind == ballastv1.EntryKind_ENTRY_KIND_ACCOUNT_CREATED })
	e := l.entry(ballastv1.EntryKind_ENTRY_KIND_LABELS_SET, "", l.entries[opened].CreditAccount, 0)
	e.LabelKeys = &ballastv1.LabelKeys{Set: []string{"name"}}
	l.account = &ballastv1.Account{Id: e.CreditAccount, LastSequence: e.Sequence, Labels: map[string]string{"name": "right"}}
	l.config.Accounts = func(_ context.Context, ids []string) (found []*ballastv1.Account, _ error) {
		for _, id := range ids {
			switch {
			case id != l.account.Id:
				found = append(found, &ballastv1.Account{Id: id})
			case len(l.first) > 0:
				found, l.first = append(found, l.first[0]), l.first[1:]
			default:
				found = append(found, l.account)
			}
		}
		return found, nil
	}
	if err := Create(t.Context(), &l.config); err != nil {
		t.Fatal(err)
	}
	return l
}

// want runs the sink, and checks the name and whether the sink will read it again.
func (l *labeled) want(feed Feed, want string) {
	l.t.Helper()
	if err := Run(l.t.Context(), feed, l.config); err != nil {
		l.t.Fatal(err)
	}
	got := rows(l.t, l.config.Connect, `SELECT concat(labels ->> 'name', ' ', (labels_sequence IS NOT NULL)::text) FROM ballast.accounts
		WHERE labels <> '{}' OR labels_sequence IS NOT NULL`)
	if !slices.Equal(got, []string{want}) {
		l.t.Errorf("the tables have %q, want %q", got, want)
	}
}

// The restore keeps the tables' position, so the feed goes on, and has no entry about the label.
func TestALabelThatARestoreDropsLeavesTheTables(t *testing.T) {
	l := newLabeled(t)
	restored := l.account
	l.account = &ballastv1.Account{Id: restored.Id, LastSequence: restored.LastSequence + 5, Labels: map[string]string{"name": "dropped"}}
	l.want(l.book, "dropped true")
	l.account = restored
	l.want(l.grow(20), "right false")
}

func TestTheLabelsOfABusyAccountAreNotReadForEver(t *testing.T) {
	l := newLabeled(t)
	l.account.LastSequence++
	l.want(l.book, "right true")
	l.account.LastSequence += 1000
	l.want(l.grow(20), "right false")
}

func TestLabelsFromBeforeTheEntryAreNotWritten(t *testing.T) {
	l := newLabeled(t)
	l.first = []*ballastv1.Account{{Id: l.account.Id, LastSequence: l.account.LastSequence - 1, Labels: map[string]string{"name": "erased"}}}
	var failed error
	l.config.Failed = func(err error) { failed = err }
	l.want(l.book, "right false")
	if !errors.Is(failed, errLabelsUnread) {
		t.Errorf("the sink reported %v", failed)
	}
}

// An older sink passes an account that is opened with labels, and that entry may have expired.
func TestMigrationReadsLabelsWithoutHistory(t *testing.T) {
	l := newLabeled(t)
	l.want(l.book, "right false")
	pgtest.Do(t, l.config.Connect, "SET search_path = ballast", dropVersion6, "UPDATE position SET schema_version = 5")
	l.want(&expiredBook{book: l.book, oldest: uint64(len(l.entries) + 1)}, "right false")
}
