package redisbook

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/alicebob/miniredis/v2"
	miniserver "github.com/alicebob/miniredis/v2/server"

	"github.com/ballastdb/ballast/internal/testing/redistest"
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
		b.Server.OneNode = true
		if _, err := rows(t, b); err != nil || !strings.HasPrefix(b.Form(), want) {
			t.Errorf("%s, %v; want %s", b.Form(), err, want)
		}
	}
}

// One address is enough to read a Redis Cluster. If keys may be missing, the reading fails.
func TestWholeCluster(t *testing.T) {
	cluster := redistest.StartCluster(t, 3)
	cluster.Do(t, strings.Split(each(0, 60, "SET balance:%d 1.50\n")+"HSET all d 2.50", "\n")...)
	b := bookOf(t, "balance:{account}, all {account}")
	b.Server = server(t, "redis://"+cluster[1].Address)
	if got, err := rows(t, b); err != nil || len(got) != 61 || !strings.Contains(b.Form(), "3 primaries") || len(b.Warnings()) > 0 {
		t.Fatalf("%d balances, %v, %s, %q", len(got), err, b.Form(), b.Warnings())
	}

	// A slot starts to move while the cluster is read.
	var last error
	for _, last = range b.Rows(t.Context()) {
		cluster[0].Do(t, "CLUSTER SETSLOT 7 MIGRATING "+cluster[1].Answer(t, "CLUSTER MYID"))
	}
	if last == nil || !strings.Contains(last.Error(), "moving slots") {
		t.Errorf("while a slot moves: %v", last)
	}
	cluster[0].Do(t, "CLUSTER SETSLOT 7 STABLE")

	for _, node := range cluster {
		node.Do(t, "ACL SETUSER blind on >secret ~* +@all -cluster", "ACL SETUSER quiet on >secret ~* +@all -info")
	}
	b.Server = server(t, "redis://quiet:secret@"+cluster[1].Address)
	if got, err := rows(t, b); err != nil || len(got) != 61 {
		t.Errorf("without INFO: %d balances, %v", len(got), err)
	}
	b.Server = server(t, "redis://blind:secret@"+cluster[1].Address)
	checkSays(t, b, "error: "+b.Name()+": the server is a node of a cluster, but refuses to list the other nodes")
	b.Server.OneNode = true
	checkSays(t, b, "only one node of a Redis Cluster was read")

	cluster[2].Kill()
	b.Server = server(t, "redis://"+cluster[1].Address+"?max_retries=-1")
	checkSays(t, b, "error: a primary of the cluster: redis://"+cluster[2].Address)
}
