package workers

import (
	"time"

	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

// endsSoon returns when the chain in a file ends, in Unix nanoseconds, if that is soon.
// Otherwise it returns 0, also without a readable certificate. The file lacks the root, whose end
// the members report for each caller.
func endsSoon(file string) int64 {
	text, err := pki.ReadFile(file)
	if err != nil {
		return 0
	}
	list, err := pki.ParseCertificates(text)
	if err != nil || len(list) == 0 {
		return 0
	}
	own := tlsauth.ChainOf(list).FirstToEnd()
	if time.Until(own.NotAfter) >= tlsauth.WarningPeriod(own.NotAfter.Sub(own.NotBefore)) {
		return 0
	}
	return own.NotAfter.UnixNano()
}
