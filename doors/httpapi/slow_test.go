package httpapi_test

import (
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/testaddr"
)

// slowClients connect to a site and never finish their request, until the test ends.
func slowClients(s *site, count int) {
	for i := range count {
		// macOS keeps at most 128 connections waiting for accept, and may reset further ones. An
		// answer on a new connection shows that all earlier connections were accepted.
		if i%100 == 99 {
			s.own.CloseIdleConnections()
			s.want(200, "POST", "/v1/credits", `{"account": "alice", "amount": "1"}`)
		}
		conn, err := net.Dial("tcp", testaddr.Of(s.host, 7431))
		must(s.t, err)
		s.t.Cleanup(func() { conn.Close() })
		text := "POST /v1/credits HTTP/1.1\r\nHost: x\r\nContent-Length: 1000\r\n\r\n{"
		if i%2 == 0 {
			text = text[:20]
		}
		_, err = fmt.Fprint(conn, text)
		must(s.t, err)
	}
}

// Callers that are slow or send too much keep nobody waiting.
func TestSlowClientsHoldUpNobody(t *testing.T) {
	s := open(t)
	slowClients(s, 1000)
	for range 20 {
		s.want(413, "POST", "/v1/credits", strings.Repeat("x", 1<<20))
		s.want(200, "POST", "/v1/credits", `{"account": "alice", "amount": "1"}`)
	}
}
