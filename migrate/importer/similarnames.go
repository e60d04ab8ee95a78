package importer

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/migrate/cells"
)

// maxCompared limits how many of the ledger's accounts are compared with the names of new accounts.
const maxCompared = 200_000

// pair is two accounts that people may confuse. A negative position indexes the ledger's
// accounts, and any other the file's.
type pair [2]int

// compareNames stops the import at accounts whose names look the same: two in the file, or a new
// one and an existing one.
func (r *run) compareNames(ctx context.Context) error {
	names := newKeys(r.plan.ids.seed)
	defer names.close()
	add := func(name string, place int) error {
		return names.put(key{[2]uint64{hashOf(names.seed, cells.Alike(name))[0], hashOf(names.seed, name)[0]}, place})
	}
	if err := r.plan.accounts.each(func(a account) error { return add(a.name, a.place) }); err != nil {
		return err
	}
	existing, err := newSpool()
	if err != nil {
		return err
	}
	defer existing.close()
	if r.plan.summary.OpensCount > 0 {
		if err := r.listAccounts(ctx, existing); err != nil {
			return err
		}
	}
	place := 0
	if err := existing.each(false, func(a *row) error { place--; return add(a.account, place) }); err != nil {
		return err
	}
	pairs, err := r.pairs(names)
	if err != nil || len(pairs) == 0 {
		return err
	}
	return r.reportPairs(pairs, existing)
}

// listAccounts stores the names of the ledger's accounts.
func (r *run) listAccounts(ctx context.Context, existing *spool) error {
	return r.retry(ctx, func(ctx context.Context) error {
		// Repeating it may add names twice, which does no harm.
		count := 0
		for id, err := range r.store.AccountIDs(ctx, r.Ledger) {
			if err != nil {
				return err
			}
			if err := existing.add(&row{account: id}); err != nil {
				return err
			}
			if count++; count == maxCompared {
				break
			}
		}
		return nil
	})
}

// pairs finds the first accounts whose names look the same.
func (r *run) pairs(names *keys) (pairs []pair, err error) {
	var places []int // of different names that look like the last one
	end := func() {
		slices.Sort(places)
		inFile, _ := slices.BinarySearch(places, 0)
		switch ours := places[inFile:]; {
		case len(ours) > 1:
			for _, place := range ours[1:min(len(ours), shownWarnings+1)] {
				if opens := r.plan.accounts.opens; opens.has(ours[0]) || opens.has(place) { // otherwise both are in use
					pairs = append(pairs, pair{ours[0], place})
				}
			}
		case len(ours) == 1 && inFile > 0 && r.plan.accounts.opens.has(ours[0]):
			pairs = append(pairs, pair{ours[0], places[inFile-1]})
		}
		if len(pairs) > 2*shownWarnings {
			pairs = firstPairs(pairs)
		}
		places = places[:0]
	}
	var last key
	for next, err := range names.sorted() {
		if err != nil {
			return nil, err
		}
		switch {
		case len(places) > 0 && next.hash == last.hash:
			// The same name, first in the ledger and then in the file.
			places[len(places)-1] = next.line
		case len(places) > 0 && next.hash[0] == last.hash[0]:
			places = append(places, next.line)
		default:
			end()
			places = append(places, next.line)
		}
		last = next
	}
	end()
	return firstPairs(pairs), nil
}

func firstPairs(pairs []pair) []pair {
	slices.SortFunc(pairs, func(a, b pair) int {
		return cmp.Or(cmp.Compare(max(a[0], a[1]), max(b[0], b[1])), cmp.Compare(a[0], b[0]))
	})
	return pairs[:min(len(pairs), shownWarnings)]
}

// reportPairs stops the import, and names the pairs.
func (r *run) reportPairs(pairs []pair, existing *spool) error {
	found := map[int]account{}
	for _, p := range pairs {
		found[p[0]], found[p[1]] = account{}, account{}
	}
	note := func(a account) error {
		if _, wanted := found[a.place]; wanted {
			found[a.place] = a
		}
		return nil
	}
	if err := r.plan.accounts.each(note); err != nil {
		return err
	}
	place := 0
	if err := existing.each(false, func(a *row) error { place--; return note(account{name: a.account, place: place}) }); err != nil {
		return err
	}
	var findings []string
	for _, p := range pairs {
		first, second := found[p[0]], found[p[1]]
		if second.place < 0 {
			findings = append(findings, fmt.Sprintf("line %d would open account %q, but there is %q", first.line, first.name, second.name))
		} else {
			findings = append(findings, fmt.Sprintf("line %d has account %q and line %d has %q", first.line, first.name, second.line, second.name))
		}
	}
	r.plan.report(evidence{
		topic: aboutNames, finding: strings.Join(findings, "; "), advice: "If they are the same, correct the file",
		unless: "they are different accounts",
	}, r.Accept)
	return nil
}
