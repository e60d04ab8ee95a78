package pgmove

import (
	"context"
	"errors"
	"slices"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// This file brings the optional view keys: accounts that spend a wallet's money, and their caps.

// keyCap names a key's cap. Without a period, it names the key itself.
type keyCap struct{ account, period string }

// key is a row of the view.
type key struct {
	keyCap
	parent      string
	limit, used int64
}

// noteKey remembers what the ledger has of an account.
func (k *copier) noteKey(a *ballastv1.Account) {
	if own := (keyCap{account: a.GetId()}); a.GetParent() != "" {
		k.keys[own] = key{keyCap: own, parent: a.GetParent()}
	}
	for _, use := range a.GetCalendarCaps() {
		name := keyCap{a.GetId(), use.GetCap().GetPeriod()}
		k.keys[name] = key{keyCap: name, limit: use.GetCap().GetLimit(), used: use.GetUsed()}
	}
}

// readKeys returns the keys and the caps that the ledger lacks, or has with other numbers. It also
// returns the caps that only the ledger has, of accounts that the view lists.
func (k *copier) readKeys(ctx context.Context) (keys []key, uncapped []keyCap, _ error) {
	if exists, err := k.hasView(ctx, "keys"); err != nil || !exists {
		return nil, nil, err
	}
	listed := map[keyCap]bool{}
	add := func(v key) {
		listed[v.keyCap] = true
		if ours, known := k.keys[v.keyCap]; !known || ours != v {
			k.keys[v.keyCap] = v
			keys = append(keys, v)
		}
	}
	k.Keys = 0
	const query = "account::text, parent::text, period::text, cap::text, coalesce(used, 0)::text FROM ballast_move.keys"
	err := k.eachRow(ctx, "keys", query, func(cells [][]byte) error {
		k.Keys++
		listed[keyCap{account: string(cells[0])}] = true
		if own := (keyCap{account: string(cells[0])}); cells[1] != nil {
			if ours, known := k.keys[own]; known && ours.parent != string(cells[1]) {
				return errors.New("the key has another parent in the ledger, and a parent never changes. Give the key another name")
			}
			add(key{keyCap: own, parent: string(cells[1])})
		}
		if cells[3] == nil {
			return nil
		}
		if len(cells[2]) == 0 {
			return errors.New("the cap has no period, expected day, week, month, year or total")
		}
		limit, limitErr := k.parse("cap", cells[3])
		used, usedErr := k.parse("used", cells[4])
		add(key{keyCap: keyCap{string(cells[0]), string(cells[2])}, limit: limit, used: used})
		return errors.Join(limitErr, usedErr)
	})
	for name := range k.keys {
		if listed[keyCap{account: name.account}] && !listed[name] {
			uncapped = append(uncapped, name)
			delete(k.keys, name)
		}
	}
	return keys, uncapped, err
}

// removeCaps sets each account's other caps again, which keep their counts.
func (k *copier) removeCaps(ctx context.Context, caps []keyCap) error {
	for _, name := range caps {
		a, err := k.client.Account(ctx, name.account)
		if err != nil {
			return err
		}
		op := client.NewSetVelocity(name.account, nil, client.WithReplace(), client.WithIfVersion(a.GetVersion()))
		kept := op.GetSetVelocity()
		for _, use := range a.GetCaps() {
			kept.Caps = append(kept.Caps, use.GetCap())
		}
		for _, use := range a.GetCalendarCaps() {
			if use.GetCap().GetPeriod() != name.period {
				kept.CalendarCaps = append(kept.CalendarCaps, use.GetCap())
			}
		}
		if err := k.submit(ctx, []*ballastv1.Operation{op}, ballastv1.ResultCode_RESULT_CODE_ACCOUNT_CLOSED); err != nil {
			return err
		}
		k.warn("account %q has lost its cap for the period %s, because ballast_move.keys lacks that cap", name.account, name.period)
	}
	return nil
}

// sendKeys keeps the order of the rows, so that a parent may be a key of an earlier row.
func (k *copier) sendKeys(ctx context.Context, keys []key) error {
	for some := range slices.Chunk(keys, perCall) {
		ops := make([]*ballastv1.Operation, len(some))
		for i, v := range some {
			if v.period == "" {
				ops[i] = client.NewCreateChildAccount(v.account, v.parent)
				continue
			}
			caps := client.Caps{Calendar: []client.CalendarCap{{Period: client.Period(v.period), Limit: v.limit}}}
			ops[i] = client.NewSetCaps(v.account, caps, client.WithMerge(), client.WithAlreadyUsed(v.used))
		}
		if err := k.submit(ctx, ops); err != nil {
			return err
		}
	}
	return nil
}
