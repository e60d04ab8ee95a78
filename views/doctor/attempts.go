package doctor

import (
	"cmp"
	"net"
	"strings"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/loopback"
)

// Attempt is a connection from the operator's machine to an address that callers use. Members
// cannot see the callers that a firewall, a wrong name or a load balancer keeps away.
type Attempt struct {
	// Member and Key say where the address is configured. They are empty if the operator named it.
	Member, Key string
	Address     string
	// Connected means that the address accepted the connection. Err says what failed.
	Connected bool
	Err       string
	// Unanswered means that the attempt timed out, or that the connection was closed without a
	// reason.
	Unanswered bool
}

// Doors returns the attempts to make at the members' addresses for HTTP and the Redis protocol.
func Doors(e *Evidence) (list []Attempt) {
	for _, m := range e.Members {
		values := map[string]string{}
		for _, v := range m.Examination.GetConfiguration() {
			values[v.GetKey()] = v.GetValue()
		}
		for _, key := range []string{"http_address", "redis_address"} {
			host, port, err := net.SplitHostPort(values[key])
			if err != nil { // the door is closed
				continue
			}
			host = cmp.Or(strings.Trim(values["advertise_host"], "[]"), host)
			// A door on the loopback of another host is behind a proxy.
			if clientHost, _, _ := net.SplitHostPort(m.Status.GetClientAddress()); !loopback.Is(host) || loopback.Is(clientHost) {
				list = append(list, Attempt{Member: m.Name, Key: key, Address: net.JoinHostPort(host, port)})
			}
		}
	}
	return list
}

// checkAttempts reports the addresses at which callers would fail.
func checkAttempts(c *diagnosis) {
	for _, a := range c.Attempts {
		if a.Err == "" || a.Unanswered && c.overloaded(a.Member) {
			continue
		}
		address := a.Address
		if a.Key != "" {
			address = "its " + a.Key + " " + a.Address
		}
		if a.Connected {
			c.add(conditions.AddressFails.New("the TLS handshake with %s fails: %s", address, a.Err).About(a.Member).
				Advise("check that the address leads to this cluster, and that the members' certificates list its name: ballast certs show FILE"))
			continue
		}
		f := conditions.AddressFails.New("this machine cannot connect to %s: %s", address, a.Err).About(a.Member)
		if a.Key != "" { // a firewall may open this port only to callers
			f.Severity = conditions.Note
		}
		c.add(f)
	}
}
