package main

import (
	"net"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
)

func TestNobodyListensInWords(t *testing.T) {
	s := &session{t: t, endpoint: "127.0.0.1:1"}
	for _, args := range [][]string{{"credit", "alice", "5", "--timeout", "300ms"}, {"status", "--timeout", "300ms", "-o", "json"}} {
		r := s.run(args...)
		text := r.out + r.err
		if r.code != cli.ExitUnavailable || strings.Contains(text, "desc =") || strings.Contains(text, "transport:") ||
			strings.Contains(text, "rpc error") {
			t.Errorf("%q: %+v", args, r)
		}
	}
}

func TestShortTimeoutSuggestsALongerOne(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0") // the command never gets beyond connecting
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	s := &session{t: t, endpoint: silent.Addr().String()}
	r := s.run("credit", "alice", "5", "--timeout", "100ms")
	if r.code != cli.ExitUnavailable || !strings.Contains(r.err, "--timeout 100ms may be too short") {
		t.Errorf("credit: %+v", r)
	}
	for timeout, waited := range map[time.Duration]time.Duration{5 * time.Second: time.Minute, time.Second: time.Millisecond} {
		if advice := (&cli.App{Timeout: timeout}).TimeoutAdvice(waited); advice != "" {
			t.Errorf("after %s of %s: %s", waited, timeout, advice)
		}
	}
}
