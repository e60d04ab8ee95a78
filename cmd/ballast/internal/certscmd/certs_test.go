package certscmd

import (
	"crypto/x509"
	"math/big"
	"strings"
	"testing"
	"time"
)

func TestCertificateEndsSoonByAShareOfItsLife(t *testing.T) {
	now := time.Now()
	for _, c := range []struct {
		life, left time.Duration
		soon       bool
	}{{365 * day, 61 * day, false}, {365 * day, 59 * day, true}, {day, 7 * time.Hour, false}, {day, 5 * time.Hour, true}} {
		certificate := &x509.Certificate{SerialNumber: big.NewInt(1), NotBefore: now.Add(c.left - c.life), NotAfter: now.Add(c.left)}
		if state := viewCertificate("", certificate, now).State; strings.HasPrefix(state, "ends soon") != c.soon {
			t.Errorf("%v left of %v: %s", c.left, c.life, state)
		}
	}
}
