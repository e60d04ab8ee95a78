package refusal

import (
	"fmt"
	"strings"
)

// NoLedger tells somebody on the command line that a ledger which a command needs does not exist.
func NoLedger(name string) error {
	if lower := strings.ToLower(name); lower != name {
		return fmt.Errorf("there is no ledger %q: a ledger's name has no capital letters, so try %q", name, lower)
	}
	if strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789-_.") != "" { // such a name must not get into a command
		return fmt.Errorf("there is no ledger %q. To see the ledgers: ballast ledger list", name)
	}
	return fmt.Errorf("there is no ledger %q; make it with: ballast ledger create %s --asset ASSET --scale N", name, name)
}
