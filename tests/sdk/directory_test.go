package sdk

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// storedCharge is version 1 of a pending charge, as Python and TypeScript write it. NAME is its id
// and its account.
const storedCharge = `{"version":1,"id":"NAME","account":"NAME","amount":"0.40","hold":"made","details":{"reference":"chat-7"},` +
	`"capture":{"reference":"chat-7","id":"NAME/charge","amount":"0.40"}}`

func TestStoredChargesStayReadable(t *testing.T) {
	t.Parallel()
	all, s := libraries(t), openShop(t, testcluster.Options{Members: 1})
	for _, l := range all {
		if l.name == "go" { // it has files of its own
			continue
		}
		s.open(t, l.name, "usd", 1_00, 0)
		directory := t.TempDir()
		worker := l.start(t, patience, append([]string{"BALLAST_CHARGES_DIR=" + directory}, s.env...)...)
		must(t, worker.do(call{Call: "begin", Job: l.name, ID: l.name, Account: l.name, Amount: "0.50"}).is(done))
		file := fmt.Sprintf("%.16x.charge", sha256.Sum256([]byte(l.name)))
		write(t, directory, file, strings.ReplaceAll(storedCharge, "NAME", l.name))
		s.awaitBalance(t, l.name, "0.60")
		worker.kill(t)
	}
}
