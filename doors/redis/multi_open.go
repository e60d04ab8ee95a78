package redis

import (
	"context"
	"slices"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Programs send SET key 0 NX and INCRBY in one transaction at every call, and expect the SET to
// answer nil from the second call on. But a group is refused as a whole if it opens an account that
// exists. So such a command is left out of the group.
//
// A retry must make the same group as the first try, or it would not get the first answer. So the
// command stays if this very transaction opened the account. Two different groups of one
// transaction cannot both take effect: one of them opens an account that the other found open.

// skipExisting returns the steps of a transaction, with an answer in place of each one that would
// open an existing account.
func (c *session) skipExisting(ctx context.Context, queued []step, watched map[string]uint64) ([]step, error) {
	var accounts []string
	for _, s := range queued {
		if s.ifExists != nil {
			accounts = append(accounts, accountOf(s.ops[0]))
		}
	}
	found, err := c.accounts(ctx, accounts)
	if err != nil {
		return nil, err
	}
	steps, earlier := slices.Clone(queued), map[string]bool{}
	for i, s := range steps {
		if s.ifExists == nil {
			continue
		}
		account := accountOf(s.ops[0])
		skip := earlier[account]
		version, isWatched := watched[account]
		// If the account was missing at WATCH, the command stays, so that EXEC reports the change.
		if !skip && found[account] != nil && (!isWatched || version != 0) {
			ours, err := c.openedBy(ctx, steps, i)
			if err != nil {
				return nil, err
			}
			if skip = !ours; ours && isWatched {
				delete(watched, account) // the group can only get its first answer again
			}
		}
		if earlier[account] = true; skip {
			steps[i] = constant(*s.ifExists)
			steps[i].name, steps[i].attempt = s.name, s.attempt
		}
	}
	return steps, nil
}

// openedBy reports whether an earlier try of a transaction opened the account of one of its steps.
func (c *session) openedBy(ctx context.Context, steps []step, at int) (bool, error) {
	key := firstNamed(steps).name
	if key == "" {
		return false, nil
	}
	client.NameGroup(withOwnIDs(steps)...)
	open := steps[at].ops[0]
	// The operation had the key itself if a later step with that key was left out.
	for _, id := range slices.Compact([]string{open.GetId(), key}) {
		known, err := c.caller.Client.Operation(ctx, id)
		if err != nil && !isDenied(err) { // a tenant is never denied what took effect in its ledger
			return false, err
		}
		entry := known.GetEntry()
		opened := entry.GetKind() == ballastv1.EntryKind_ENTRY_KIND_ACCOUNT_CREATED && entry.GetCreditAccount() == accountOf(open)
		// Without its entry, the leader decides: the same group gets the first answer, another one
		// a CONFLICT.
		if opinfo.Applied(known.GetResult()) && (opened || entry == nil) {
			return true, nil
		}
	}
	return false, nil
}

func opensAccount(op *ballastv1.Operation) bool { return op.GetCreateAccount() != nil }
