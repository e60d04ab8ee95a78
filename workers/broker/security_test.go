package broker

import "testing"

func TestAnotherMachineNeedsTLSOrConsent(t *testing.T) {
	for _, c := range []struct {
		security Security
		hosts    []string
		allowed  bool
	}{
		{Security{}, []string{"localhost", "127.0.0.1", "::1"}, true},
		{Security{}, []string{"localhost", "broker.example"}, false},
		{Security{}, []string{"192.0.2.1"}, false},
		{Security{TLS: true}, []string{"broker.example"}, true},
		{Security{CA: "ca.pem"}, []string{"broker.example"}, true},
		{Security{AllowPlaintext: true}, []string{"broker.example"}, true},
	} {
		if err := c.security.Check(c.hosts...); (err == nil) != c.allowed {
			t.Errorf("%+v for %v: %v", c.security, c.hosts, err)
		}
	}
}
