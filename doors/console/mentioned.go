package console

import (
	"maps"
	"slices"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// mentioned has the accounts that a page mentions, by id.
type mentioned map[string]*ballastv1.Account

// readMentioned reads some accounts. It ignores empty ids and repeats.
func (v *pageRequest) readMentioned(ids []string) mentioned {
	accounts := mentioned{}
	for _, id := range ids {
		accounts[id] = nil
	}
	delete(accounts, "")
	for part := range slices.Chunk(slices.Sorted(maps.Keys(accounts)), largestPage) {
		answer, err := v.client.Accounts(v.ctx, part, v.read()...)
		v.omit("The names and states of the other accounts", err)
		for _, account := range answer.GetAccounts() {
			accounts[account.GetId()] = account
		}
	}
	return accounts
}

// Named returns an account's id, after its name if it has one.
func (m mentioned) Named(id string) string {
	if name := nameOf(m[id]); name != "" {
		return name + " (" + id + ")"
	}
	return id
}
