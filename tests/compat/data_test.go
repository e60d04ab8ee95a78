//go:build compat

package compat

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/faults"
	"github.com/ballastdb/ballast/internal/testing/netns"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/tests/internal/fixture"
)

// members are those of testdata's data directories, in a development cluster.
var members = []string{"node-1", "node-2", "node-3"}

// TestDataDirectories: three members go on with the data directories that released ones left, and
// each has every balance and every entry.
func TestDataDirectories(t *testing.T) { eachRelease(t, v010, testDataDirectories) }

func testDataDirectories(t *testing.T, r release) {
	if !inOwnNetwork(t) {
		return
	}
	clock := filepath.Join(t.TempDir(), "faults.json")
	must(t, faults.Write(clock, faults.Faults{ClockOffset: time.Until(r.lastEntry)}))
	b := r.startDev(t, newPrograms(), "members.tar.xz", faults.EnvFile+"="+clock)
	b.now = r.lastEntry
	b.checkReports()
	if r != v010 {
		b.checkMembers()
		return
	}
	b.check010()
	b.checkStatus(b.released("status.json", "cluster_id", "cluster_version", "journal_length", "oldest_entry", "voters", "digests_equal"))
	b.checkJSON("settings.json", nil, "settings", "get")
	b.checkRaise(b.checkBalances010)
}

// startDev starts the development cluster in a file of testdata, with more environment variables.
func (r release) startDev(t *testing.T, p programs, file string, env ...string) book {
	t.Helper()
	fixture.StartDev(t, p.ballast(), env, "--dir", r.unpack(t, file), "--no-restart")
	b := book{
		t: t, release: r, ballast: p.ballast(), members: members,
		endpoints: "127.0.0.1:27001,127.0.0.1:27002,127.0.0.1:27003", http: "127.0.0.1:27031", redis: "127.0.0.1:27041",
	}
	b.await()
	return b
}

// TestBackup: a backup of a released member is sound, and a new cluster made of it has every
// balance and every entry.
func TestBackup(t *testing.T) { eachRelease(t, v010, testBackup) }

func testBackup(t *testing.T, r release) {
	p := newPrograms()
	file := r.file(t, "cluster.backup")
	command(t, "", p.ballast(), "backup", "verify", file)

	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	cluster, err := testcluster.New(ctx, testcluster.Options{Members: 1, Dir: t.TempDir(), Program: p.ballastd(), HTTP: true, Redis: true})
	must(t, err)
	t.Cleanup(func() { must(t, cluster.Close()) })
	m := cluster.Member(1)
	must(t, m.Restore(ctx, file, "--hold-grace", "0")) // an extension would add an entry
	must(t, m.SetFaults(faults.Faults{ClockOffset: time.Until(r.lastEntry)}))
	must(t, m.Start())

	b := book{
		t: t, release: r, ballast: p.ballast(), members: []string{m.Name}, endpoints: m.ClientAddress, http: m.HTTPAddress, redis: m.RedisAddress,
		now: r.lastEntry,
	}
	b.await()
	b.checkReports()
	if r == v010 {
		b.check010()
		b.checkRaise(b.checkBalances010)
	} else {
		b.checkBackup()
	}
	must(t, m.Kill())
	must(t, m.SetFaults(faults.Faults{})) // new operations have the present time
	must(t, m.Start())
	b.await()
	b.checkPrecautions()
}

// checkPrecautions checks that a restore has taken them, at the cluster version of its backup.
func (b book) checkPrecautions() {
	t, ctx := b.t, b.t.Context()
	c, err := client.New([]string{b.endpoints})
	must(t, err)
	defer func() { must(t, c.Close()) }()
	if _, err := c.LeaseTopUps(ctx, "worker", 1, time.Minute); err == nil || !strings.Contains(err.Error(), "--allow-workers") {
		t.Errorf("a worker gets %v", err)
	}
	b.run("token", "confirm", "--allow-workers")
	_, err = c.LeaseTopUps(ctx, "worker", 1, time.Minute)
	must(t, err)
	id := c.NewID()
	made, err := c.Submit(ctx, client.NewCreateLedger("after", "USD", 2), client.NewCreateAccount("after", "after", client.Limits{}),
		client.NewCredit("after", 1, client.ID(id)))
	must(t, err)
	if _, err := c.ReverseAll(ctx, made[2].GetSequence()); !errors.Is(err, client.ErrUnknownEntry) {
		t.Errorf("a number that the lost history may have had gives %v", err)
	}
	_, err = c.ReverseAll(ctx, made[2].GetSequence(), client.WithMadeBy(id))
	must(t, err)
}

// book compares a cluster with the files of testdata, which the released command line wrote.
type book struct {
	t       *testing.T
	release release
	ballast string
	// members are the cluster's names. The rest are its addresses.
	members                []string
	endpoints, http, redis string
	// now is the cluster's time, if the members' clocks are set back to it.
	now time.Time
}

// stamped gives a write the cluster's time. A member refuses the present time as too early.
func (b book) stamped(args ...string) []string {
	if b.now.IsZero() {
		return args
	}
	return append(args, "--issued-at", b.now.Format(time.RFC3339))
}

func (b book) try(args ...string) (string, error) {
	return try(b.t.Context(), "", []string{"BALLAST_ENDPOINTS=" + b.endpoints}, b.ballast, args...)
}

// await waits until the cluster answers reads.
func (b book) await() { b.until("there is a leader", "ledger", "list") }

// until repeats a command until it succeeds.
func (b book) until(what string, args ...string) {
	b.t.Helper()
	b.awaitCondition(what, func() error {
		_, err := b.try(args...)
		return err
	})
}

// awaitCondition repeats a check until it passes.
func (b book) awaitCondition(what string, check func() error) {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.t.Context(), patience)
	defer cancel()
	must(b.t, testcluster.Until(ctx, what, func(context.Context) error { return check() }))
}

// check010 compares all that 0.1.0 kept of money. Each member is asked for what it has itself.
func (b book) check010() {
	b.t.Helper()
	for _, name := range b.members {
		b.checkCSV("balances.csv", "export", "accounts", "-", "--member", name)
		b.checkCSV("entries.csv", "export", "entries", "-", "--member", name)
	}
	b.checkJSON("accounts.json", nil, "account", "list", "--system")
	b.checkJSON("alice.json", nil, "statement", "alice")
	b.checkJSON("holds.json", nil, "hold", "list", "alice")
	b.checkJSON("topups.json", nil, "topup", "list")
	// The time before which ids are forgotten goes on.
	b.checkJSON("op-done.json", []string{"operation", "known", "result", "attempt", "sequence", "debit_posted_units", "credit_posted_units"},
		"operation", "get", "invoice-1")
	b.checkJSON("op-refused.json", []string{"operation", "known", "result", "attempt", "asked", "available"}, "operation", "get", "invoice-2")
}

func (b book) checkBalances010() { b.checkCSV("balances.csv", "export", "accounts", "-") }

// checkBackup compares all that the backup of a later release has.
func (b book) checkBackup() {
	b.t.Helper()
	b.checkCSV("entries.csv", "export", "entries", "-", "--member", b.members[0])
	b.checkJSON("accounts.json", nil, "account", "list", "--system")
	b.checkJSON("alice.json", nil, "statement", "alice")
	b.checkBoth("accounts.json")
}

// checkMembers compares all that the data directories of a later release have. They have every
// entry of its backup, and may have more.
func (b book) checkMembers() {
	b.t.Helper()
	for _, name := range b.members {
		b.checkCSV("entries.csv", "export", "entries", "-", "--member", name, "--until", strconv.Itoa(b.release.backedUp))
	}
	b.checkJSON("accounts-in-members.json", nil, "account", "list", "--system")
	b.checkJSON("tokens.json", nil, "token", "list")
	b.checkBoth("accounts-in-members.json")
}

// checkBoth compares what the backup and the data directories have in common. Then it
// repeats the recorded requests, before the raise if the cluster serves them, and after the raise.
func (b book) checkBoth(accounts string) {
	b.t.Helper()
	b.checkJSON("holds.json", nil, "hold", "list", "alice")
	b.checkJSON("topups.json", nil, "topup", "list")
	b.checkJSON("bob-activity.json", nil, "account", "activity", "bob")
	if !b.release.isBelowFloor() {
		b.repeatRequests(accounts)
	}
	b.checkRaise(func() { b.repeatRequests(accounts) })
	if b.release.hasLabels() {
		b.checkLabels()
	}
}

// repeatRequests sends the recorded requests again. No money may move.
func (b book) repeatRequests(accounts string) {
	b.t.Helper()
	b.setDoorClocks()
	b.repeatHTTP()
	b.repeatRedis()
	want := b.released(accounts)
	for _, account := range want["accounts"].([]any) {
		if account := account.(object); account["parent"] != nil && b.release.clusterVersion < 4 {
			delete(account, "version") // from cluster version 4 on, it adds those of the ancestors
		}
	}
	b.compareJSON(accounts, want, "account", "list", "--system")
}

// setDoorClocks lets the doors learn the cluster's time, which is in the past. They learn it from
// the answer to a write, so each sends a debit that is refused, with an id of that time.
func (b book) setDoorClocks() {
	b.t.Helper()
	id := func(n int) string {
		at := b.release.lastEntry.UnixMilli()
		return fmt.Sprintf("%08x-%04x-7000-8000-%012d", at>>16, at&0xffff, n)
	}
	askHTTP(b.t, b.http, "/v1/debits", id(1), object{"account": "carol", "amount": "9999.00"})
	_, err := dialRedis(b.t, b.redis).Do("BALLAST.DEBIT", "carol", "999900", id(2))
	must(b.t, err)
}

// checkCSV compares the rows. Columns may have been added at their end.
func (b book) checkCSV(file string, args ...string) {
	b.t.Helper()
	b.compareCSV(file, b.release.read(b.t, file), args...)
}

func (b book) compareCSV(file, content string, args ...string) {
	b.t.Helper()
	out, err := b.try(args...)
	must(b.t, err)
	want, got := csvRows(b.t, content), csvRows(b.t, out)
	if len(want) != len(got) {
		b.t.Errorf("%s: ballast %s has %d rows, want %d:\n%s", file, strings.Join(args, " "), len(got), len(want), out)
		return
	}
	for i, row := range want {
		if len(got[i]) < len(row) || !equalText(got[i][:len(row)], row) {
			b.t.Errorf("%s: ballast %s has row %d as\n%q, want\n%q", file, strings.Join(args, " "), i, got[i], row)
		}
	}
}

func equalText(a, b []string) bool { return strings.Join(a, "\x00") == strings.Join(b, "\x00") }

// checkJSON compares what was there: all fields, or some. Fields may have been added.
func (b book) checkJSON(file string, fields []string, args ...string) {
	b.t.Helper()
	b.compareJSON(file, b.released(file, fields...), args...)
}

// released returns a file of JSON that the released command line wrote: all its fields, or some.
func (b book) released(file string, fields ...string) (content object) {
	b.t.Helper()
	must(b.t, json.Unmarshal([]byte(b.release.read(b.t, file)), &content))
	if fields != nil {
		maps.DeleteFunc(content, func(name string, _ any) bool { return !slices.Contains(fields, name) })
	}
	return content
}

// compareJSON expects a command to print all that is wanted of the file.
func (b book) compareJSON(file string, want object, args ...string) {
	b.t.Helper()
	out, err := b.try(append(args, "-o", "json")...)
	must(b.t, err)
	var got object
	must(b.t, json.Unmarshal([]byte(out), &got))
	for _, difference := range differences("", want, got) {
		b.t.Errorf("%s: ballast %s: %s", file, strings.Join(args, " "), difference)
	}
}

// differences are where got lacks something of want, or has it otherwise.
func differences(at string, want, got any) (found []string) {
	switch want := want.(type) {
	case map[string]any:
		if got, ok := got.(map[string]any); ok {
			for name, value := range want {
				found = append(found, differences(at+"."+name, value, got[name])...)
			}
			return found
		}
	case []any:
		if got, ok := got.([]any); ok && len(got) == len(want) {
			for i := range want {
				found = append(found, differences(fmt.Sprintf("%s[%d]", at, i), want[i], got[i])...)
			}
			return found
		}
	default:
		if want == got {
			return nil
		}
	}
	return []string{fmt.Sprintf("%s is %v, want %v", at, got, want)}
}

// inOwnNetwork is netns.Enter. Data directories know their members' ports, which others may use
// here.
func inOwnNetwork(t *testing.T) bool {
	t.Helper()
	return netns.Enter(t)
}
