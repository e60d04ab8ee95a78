package tlsauth

import (
	"crypto/x509"
	"net"
	"slices"
	"testing"
)

func TestOnlyANameThatWorkedCanBeLost(t *testing.T) {
	odd := &x509.Certificate{DNSNames: []string{"10.0.0.5", "::1", "[10.0.0.6]", "*.bank.example", "Bank.Example.", "a b"}}
	plain := &x509.Certificate{DNSNames: []string{"bank.example"}, IPAddresses: []net.IP{net.IPv4(10, 0, 0, 5)}}
	mistaken := &x509.Certificate{DNSNames: []string{"bank.example", "10.0.0.5"}}
	for name, c := range map[string]struct {
		old, next *x509.Certificate
		want      []string
	}{
		"an unchanged certificate":             {odd, odd, nil},
		"a renewal drops a name without a use": {mistaken, &x509.Certificate{DNSNames: []string{"bank.example"}}, nil},
		"an address becomes a DNS name":        {plain, mistaken, []string{"10.0.0.5"}},
	} {
		var lost lostNames
		lost.note(c.old, c.next)
		if got := lost.list(); !slices.Equal(got, c.want) {
			t.Errorf("%s: lost %q, want %q", name, got, c.want)
		}
	}
}
