package conditions

import (
	"fmt"
	"time"

	"github.com/ballastdb/ballast/internal/tlsauth"
)

const day = 24 * time.Hour

// OrItsAuthority ends the advice to renew a certificate whose chain is not known.
const OrItsAuthority = "; if ballast certs show FILE says that it expires with its authority, renew that authority instead"

// OfCertificate returns the condition of a member's certificate, unless it is valid for long
// enough.
func OfCertificate(begins, ends, now time.Time) []Condition {
	switch left, life := ends.Sub(now), ends.Sub(begins); {
	case now.Before(begins):
		return []Condition{CertificateEnding.New("its certificate is not valid yet: check the clocks of this machine, of its host, " +
			"and of the machine that issued it").CriticalIf(true)}
	case left <= 0:
		return []Condition{CertificateEnded.New("its certificate %s: existing connections continue, new ones are refused", Expiry(left))}
	case left < tlsauth.WarningPeriod(life):
		return []Condition{CertificateEnding.New("its certificate %s", Expiry(left)).CriticalIf(left < min(life/16, 7*day))}
	}
	return nil
}

// CausedByAuthority adapts a condition from OfCertificate whose dates are those of an authority in
// the certificate's chain. Renewing the certificate alone would not help.
func CausedByAuthority(c Condition, authority string) Condition {
	c.What += fmt.Sprintf("; the cause is its certificate authority %q", authority)
	return c.Advise("renew or replace that authority, then give the member the new chain: docs/runbooks/certificate-ending.md")
}

// Expiry says when something expires, or when it did.
func Expiry(left time.Duration) string {
	span := left.Abs().Round(time.Minute).String()
	if left.Abs() >= 2*day {
		span = fmt.Sprintf("%d days", left.Abs()/day)
	}
	if left <= 0 {
		return "expired " + span + " ago"
	}
	return "expires in " + span
}
