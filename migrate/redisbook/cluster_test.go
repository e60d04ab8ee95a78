package redisbook

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/alicebob/miniredis/v2"
	miniserver "github.com/alicebob/miniredis/v2/server"
)

// A node of a cluster writes a record before the keys of each slot.
func TestDumpOfClusterNode(t *testing.T) {
	const (
		database = "\xfe\x00\xfb\x03\x00"
		first    = "\xf4\x05\x02\x00" + "\x00\x01a\x041250" + "\x00\x01\xf4\x03\xf4.5" // 244 in keys and values is no such record
		second   = "\xf4\x48\x17\x80\x00\x00\x00\x01\x00" + "\x00\x01b\x1219.989999999999998"
		end      = "\xff\x00\x00\x00\x00\x00\x00\x00\x00" // a checksum of 0 means none
	)
	read := func(content string) (*Book, map[string]string, error) {
		b := bookOf(t, "{account}")
		b.Dump = filepath.Join(t.TempDir(), "dump.rdb")
		if err := os.WriteFile(b.Dump, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		found, err := rows(t, b)
		return b, found, err
	}
	for _, header := range []string{"REDIS0012", "VALKEY080"} {
		b, found, err := read(header + database + first + second + end)
		if err != nil || !maps.Equal(found, map[string]string{"a": "1250", "\xf4": "\xf4.5", "b": "19.99"}) {
			t.Errorf("%s: %q, %v", header, found, err)
		}
		if !strings.Contains(b.Form(), "read each primary") {
			t.Errorf("%s: %s", header, b.Form())
		}
	}
	if _, found, err := read("REDIS0012" + database + "\xf4\x05\xc0\x00" + end); err == nil {
		t.Errorf("a damaged record is read: %q", found)
	}
}

// Redis and Valkey report that they are a node of a cluster under different names.
func TestServerOfCluster(t *testing.T) {
	for info, want := range map[string]string{
		"redis_version:7.4.7\r\nredis_mode:cluster\r\n":                             "Redis 7.4.7 (a node of a cluster",
		"redis_version:7.2.4\r\nvalkey_version:9.1.0\r\nserver_mode:cluster\r\n":    "Valkey 9.1.0 (a node of a cluster",
		"redis_version:7.2.4\r\nvalkey_version:9.1.0\r\nserver_mode:standalone\r\n": "Valkey 9.1.0, 0 balances",
	} {
		fake := miniredis.RunT(t)
		fake.Server().SetPreHook(func(peer *miniserver.Peer, command string, _ ...string) bool {
			if command == "INFO" {
				peer.WriteBulk(info)
			}
			return command == "INFO"
		})
		b := bookOf(t, "{account}")
		b.Server = server(t, "redis://"+fake.Addr())
		if _, err := rows(t, b); err != nil || !strings.HasPrefix(b.Form(), want) {
			t.Errorf("%s, %v; want %s", b.Form(), err, want)
		}
	}
}
