package redismove

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/ballastdb/ballast/doors/redis/keys"
	"github.com/ballastdb/ballast/internal/testing/redistest"
	"github.com/ballastdb/ballast/migrate/redisbook"
)

// A server that refuses what REDIRECT needs reports its changes over RESP3. That connection
// outlasts the server's timeout for idle clients.
func TestTrackOverRESP3(t *testing.T) {
	primary := redistest.Start(t, "--timeout", "1")
	primary.Do(t, "ACL SETUSER mover on >secret ~* +@all -subscribe -client|id", "ACL SETUSER reader on >secret ~* +@all -client")
	book := &redisbook.Book{}
	book.Rules, _ = keys.OfGlob("balance:*", "")
	start := func(user string) (*tracker, error) {
		server, err := redisbook.ParseServer("redis://"+user+":secret@"+primary.Address, "", "", time.Minute)
		if err != nil {
			t.Fatal(err)
		}
		return track(t.Context(), server, book, time.Minute)
	}
	if _, err := start("reader"); err == nil || !strings.Contains(err.Error(), "ballast import redis") {
		t.Errorf("without CLIENT: %v", err)
	}
	tracker, err := start("mover")
	if err != nil {
		t.Fatal(err)
	}
	defer tracker.close()

	idle, err := redis.DialContext(t.Context(), "tcp", primary.Address)
	if err != nil {
		t.Fatal(err)
	}
	defer idle.Close()
	_, _ = idle.Receive() // returns when the server closes this younger connection

	primary.Do(t, "SET balance:alice 1", "SET other 2", "INCR balance:bob")
	err = tracker.flush(t.Context())
	if changed := tracker.keys.take(); err != nil || !slices.Equal(changed, []string{"balance:alice", "balance:bob"}) {
		t.Errorf("%q, %v", changed, err)
	}
	primary.Do(t, "FLUSHALL")
	if err := tracker.flush(t.Context()); err == nil || !strings.Contains(err.Error(), "emptied") {
		t.Errorf("after FLUSHALL: %v", err)
	}
}

// A mover that waits for Ballast takes no keys from its tracker.
func TestATrackerKeepsALimitedNumberOfKeys(t *testing.T) {
	var tracker tracker
	tracker.restart(10)
	for i := range 3 * spareKeys {
		tracker.note(strconv.Itoa(i))
	}
	if changed, complete := tracker.take(); len(changed) > 0 || complete {
		t.Errorf("%d keys are kept; complete: %t", len(changed), complete)
	}
	tracker.restart(10)
	tracker.note("a")
	if changed, complete := tracker.take(); len(changed) != 1 || !complete {
		t.Errorf("after a restart: %q; complete: %t", changed, complete)
	}
}
