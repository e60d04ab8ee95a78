package redisbook

import (
	"crypto/tls"
	"errors"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	miniserver "github.com/alicebob/miniredis/v2/server"

	"github.com/ballastdb/ballast/internal/testing/redistest"
)

// The URLs of go-redis and of Valkey's clients name the same server, user and database here.
func TestURLs(t *testing.T) {
	for url, want := range map[string]Server{
		"redis://":                               {scheme: "redis", address: "localhost:6379"},
		"redis://:7000":                          {scheme: "redis", address: "localhost:7000"},
		"REDIS://host/":                          {scheme: "redis", address: "host:6379"},
		"redis://[::1]:7000//3/":                 {scheme: "redis", address: "[::1]:7000", database: 3},
		"redis://:p%2Fw@host/2":                  {scheme: "redis", address: "host:6379", database: 2, password: "p/w"},
		"redis://user:pw@host:1/3?db=1&db=4":     {scheme: "redis", address: "host:1", database: 4, user: "user", password: "pw"},
		"redis://host/3?db=":                     {scheme: "redis", address: "host:6379", database: 3},
		"rediss://host:1?skip_verify=true":       {scheme: "rediss", address: "host:1", skipVerify: true},
		"redis://host?client_name=a&pool_size=9": {scheme: "redis", address: "host:6379", clientName: "a"},
		"unix://user:pw@/redis.sock?db=5":        {scheme: "unix", address: "/redis.sock", database: 5, user: "user", password: "pw"},
		"valkey://host":                          {scheme: "redis", address: "host:6379"},
		"valkeys://host":                         {scheme: "rediss", address: "host:6379"},
	} {
		want.retries = defaultRetries
		got, err := ParseServer(url, "", "", 0)
		if err != nil || *got != want {
			t.Errorf("%s: %#v, %v", url, got, err)
		}
	}
}

func TestWrongURLs(t *testing.T) {
	for _, url := range []string{
		"", "host:6379", "http://host", "redis://host/a", "redis://host/1/2", "unix://", "redis://host?bd=1", "redis://?db=a",
	} {
		if _, err := ParseServer(url, "", "", time.Second); !errors.Is(err, ErrURL) {
			t.Errorf("%q: %v", url, err)
		}
	}
}

// balanceAt returns the balance of the key a.
func balanceAt(t *testing.T, url string) (string, error) {
	t.Helper()
	b := bookOf(t, "{account}")
	b.Server = server(t, url)
	found, err := rows(t, b)
	return found["a"], err
}

func TestSocketsAndUsers(t *testing.T) {
	dir, err := os.MkdirTemp("", "redis") //nolint:usetesting // the path of a socket must be short
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	socket := filepath.Join(dir, "socket")
	redis := redistest.Start(t, "--unixsocket", socket)
	redis.Do(t, "SET a 1.5", "ACL SETUSER reader on >sesame ~* +@read +select", "SELECT 2", "SET a 2.5")
	for url, want := range map[string]string{
		"unix://" + socket:                                 "1.5",
		"unix://reader:sesame@" + socket + "?db=2":         "2.5",
		"redis://reader:sesame@" + redis.Address + "/2":    "2.5",
		"redis://:needless@" + redis.Address:               "1.5",
		"redis://" + redis.Address + "?client_name=import": "1.5",
	} {
		if got, err := balanceAt(t, url); err != nil || got != want {
			t.Errorf("%s: %q, %v", url, got, err)
		}
	}
}

func TestTLS(t *testing.T) {
	owner := httptest.NewTLSServer(nil) // of a certificate that the system does not trust
	owner.Close()
	fake, err := miniredis.RunTLS(&tls.Config{Certificates: owner.TLS.Certificates})
	if err != nil {
		t.Fatal(err)
	}
	defer fake.Close()
	if err := fake.Set("a", "1.5"); err != nil {
		t.Fatal(err)
	}
	if got, err := balanceAt(t, "rediss://"+fake.Addr()+"?skip_verify=true"); err != nil || got != "1.5" {
		t.Errorf("%q, %v", got, err)
	}
	if _, err := balanceAt(t, "rediss://"+fake.Addr()+"?max_retries=-1"); err == nil || !strings.Contains(err.Error(), "certificate") {
		t.Errorf("an untrusted certificate: %v", err)
	}
}

// A proxy knows no users, and may drop a connection at any time.
func TestProxy(t *testing.T) {
	fake := miniredis.RunT(t)
	fake.RequireAuth("sesame")
	if err := fake.Set("a", "1.5"); err != nil {
		t.Fatal(err)
	}
	drops := make(chan bool, 1)
	drops <- true
	close(drops)
	fake.Server().SetPreHook(func(peer *miniserver.Peer, command string, args ...string) bool {
		switch {
		case command == "AUTH" && len(args) != 1:
			peer.WriteError("ERR wrong number of arguments for 'auth' command")
		case command == "GETRANGE" && <-drops:
			peer.Close()
		default:
			return false
		}
		return true
	})
	if got, err := balanceAt(t, "redis://:sesame@"+fake.Addr()); err != nil || got != "1.5" || fake.TotalConnectionCount() != 2 {
		t.Errorf("%q, %v, with %d connections", got, err, fake.TotalConnectionCount())
	}
}
