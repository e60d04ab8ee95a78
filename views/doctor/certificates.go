package doctor

import (
	"slices"
	"strings"
	"time"

	"github.com/ballastdb/ballast/internal/conditions"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const day = 24 * time.Hour

// margin is a time before a certificate's end: a share of its life, but no more than most.
type margin struct {
	oneIn int64
	most  time.Duration
}

// When a certificate is reported, and when it is critical.
var (
	caSoon, caNow = margin{4, 90 * day}, margin{16, 30 * day}
	ownSoon       = margin{8, 14 * day}
)

func (m margin) of(cert *ballastv1.Certificate) time.Duration {
	return min(time.Duration((cert.GetNotAfter()-cert.GetNotBefore())/m.oneIn), m.most)
}

// checkCertificates checks when certificates end, and whether their files would be accepted again.
func checkCertificates(c *diagnosis) {
	believed := map[string]*authority{}
	plain := 0
	for _, m := range c.examined() {
		x := m.Examination
		if len(x.GetCertificates()) == 0 {
			plain++
		}
		for _, cert := range x.GetCertificates() {
			if !cert.GetAuthority() {
				c.ends(m, cert)
				continue
			}
			key := cert.GetIdentity() + "/" + cert.GetSerial()
			if believed[key] == nil {
				believed[key] = &authority{Certificate: cert}
			}
			believed[key].by = append(believed[key].by, m.Name)
		}
		c.files(m.Name, x)
	}
	for _, a := range believed {
		c.authorityEnds(a)
	}
	if plain > 0 && plain == len(c.examined()) {
		c.add(conditions.NotSecured.New("connections do not use TLS: anyone who can reach the loopback addresses can do anything"))
	}
	if left := left(c.At, c.Own); c.Own != nil && left < ownSoon.of(c.Own) {
		c.add(conditions.OwnCertificateEnding.New("your own certificate (%s) %s", c.Own.GetIdentity(), conditions.Expiry(left)))
	}
}

// authority is a certificate authority that members trust.
type authority struct {
	*ballastv1.Certificate
	by []string
}

// left returns how long a certificate is still valid.
func left(now time.Time, cert *ballastv1.Certificate) time.Duration {
	return time.Unix(0, cert.GetNotAfter()).Sub(now)
}

func (c *diagnosis) ends(m *Member, cert *ballastv1.Certificate) {
	for _, f := range conditions.OfCertificate(time.Unix(0, cert.GetNotBefore()), time.Unix(0, cert.GetNotAfter()), c.At) {
		// The member's own report is better, because it says if an authority is the cause.
		same := func(own Finding) bool { return own.Check == f.Check && own.Severity == f.Severity }
		if m.Status == nil || !slices.ContainsFunc(conditions.Of(m.Status), same) {
			c.add(f.About(m.Name))
		}
	}
}

// files reports certificate files that differ from the certificates in use.
func (c *diagnosis) files(member string, x *ballastv1.ExamineResponse) {
	switch {
	case x.GetCertificatesProblem() != "":
		c.add(conditions.CertificateFiles.New("it could not restart with its present certificate files: %s",
			x.GetCertificatesProblem()).About(member))
	case x.GetCertificatesChanged():
		c.add(conditions.CertificatesNotLoaded.New("its certificate files are newer than the certificates that it uses").About(member))
	}
}

func (c *diagnosis) authorityEnds(a *authority) {
	left := left(c.At, a.Certificate)
	if left >= caSoon.of(a.Certificate) {
		return
	}
	c.add(conditions.AuthorityEnding.New("the certificate authority %s, serial %s, %s; trusted by %s",
		a.GetIdentity(), a.GetSerial(), conditions.Expiry(left), strings.Join(a.by, ", ")).CriticalIf(left < caNow.of(a.Certificate)))
}
