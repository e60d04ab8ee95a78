package limits

import "strings"

// StandbyReference is the reference of the operations that copy balances into a ledger on standby,
// and of the one that opens its standby account.
const StandbyReference = "@standby"

const standbySuffix = "/standby"

// StandbyAccount returns the id of the system account that puts a ledger on standby while it is
// frozen. It is the only system account that callers open, freeze and thaw.
func StandbyAccount(ledger string) string { return "@" + ledger + standbySuffix }

// StandbyLedger returns the ledger whose standby account has this id, or "".
func StandbyLedger(account string) string {
	if !strings.HasPrefix(account, "@") || !strings.HasSuffix(account, standbySuffix) {
		return ""
	}
	return account[1 : len(account)-len(standbySuffix)]
}
