package archive_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/s3test"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/tlsauth"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/workers/archiver"
)

// archiverProcess is a running ballast archive run.
type archiverProcess struct {
	address string
	kill    func()
}

// startArchiver runs the program, with more variables in its environment.
func (b *bank) startArchiver(env []string, args ...string) archiverProcess {
	b.t.Helper()
	host, _, _ := net.SplitHostPort(b.cluster.Member(1).ClientAddress)
	l, err := net.Listen("tcp", host+":0")
	must(b.t, err)
	must(b.t, l.Close())
	cmd := b.command(b.ctx, append([]string{"ballast", "archive", "run", "--status-address", l.Addr().String()}, args...)...)
	cmd.Env = append(cmd.Env, env...)
	return archiverProcess{address: l.Addr().String(), kill: b.background(cmd)}
}

// page returns what the archiver answers at a path, or nothing.
func (p archiverProcess) page(path string) []byte {
	answer, err := http.Get("http://" + p.address + path)
	if err != nil {
		return nil
	}
	defer answer.Body.Close()
	body, _ := io.ReadAll(answer.Body)
	return body
}

func (p archiverProcess) status() (s archiver.Status) {
	_ = json.Unmarshal(p.page("/status"), &s) // the zero status is waited out
	return s
}

// destroy kills all members and removes their data.
func (b *bank) destroy() {
	b.t.Helper()
	for _, m := range b.cluster.Members {
		must(b.t, m.Kill())
	}
	for _, m := range b.cluster.Members {
		must(b.t, os.RemoveAll(m.DataDir()))
	}
}

// restoreFirst restores into the first member with nothing but its configuration, and starts it. It
// returns what the restore said, and the number of the last entry.
func (b *bank) restoreFirst(args ...string) (said string, last uint64) {
	b.t.Helper()
	m := b.cluster.Member(1)
	said = b.run(0, append([]string{"ballastd", "restore", "--config", configOf(m)}, args...), "It ends with entry")
	_, err := fmt.Sscan(regexp.MustCompile(`ends with entry (\d+)`).FindStringSubmatch(said)[1], &last)
	must(b.t, err)
	must(b.t, m.Start())
	return said, last
}

// TestAllDisksDestroyed: three members under load are archived to SeaweedFS, encrypted, by an
// archiver that is killed once. All disks are destroyed. One command brings the cluster back with
// its old certificates. Then a wrong debit is undone by a restore to the second before it.
func TestAllDisksDestroyed(t *testing.T) {
	slow.Test(t)
	s3 := s3test.Start(t)
	b := openBank(t, testcluster.Options{TLS: true, Peers: true})
	b.env = append(b.env, s3.Env...)
	target := "s3://" + s3test.Bucket + "/bank"
	public, identity := newKey(t)
	files, err := b.cluster.Issue(tlsauth.Archiver, "archive")
	must(t, err)
	start := func() archiverProcess { return b.startArchiver(certificateEnv(files), target, "--encrypt-to", public) }

	var seen []*ballastv1.Entry
	watch, stopWatching := context.WithCancel(b.ctx)
	var watching sync.WaitGroup
	watching.Go(func() {
		for part, err := range b.client.Watch(watch) {
			if err != nil && watch.Err() == nil {
				t.Error(err)
			}
			seen = append(seen, part.GetEntries()...)
		}
	})
	a, stop := start(), b.load(8, 2*time.Millisecond)
	b.awaitArchived(a.status, b.credit(1000))
	b.snapshot()
	a.kill()
	a = start()
	b.awaitArchived(a.status, b.credit(1000))
	b.awaitArchived(a.status, b.credit(1000))
	time.Sleep(archiver.DefaultInterval * 9 / 10) // the worst moment is just before the next upload
	disaster := time.Now()
	b.destroy()
	acknowledged := stop()
	stopWatching()
	watching.Wait()

	t.Log(b.run(0, []string{"ballast", "archive", "list", target}, "never verified"))
	b.run(1, []string{"ballastd", "restore", target, "--config", configOf(b.cluster.Member(1))}, "add --identity")
	must(t, b.cluster.StartAll()) // on empty volumes, as a supervisor would
	for _, m := range b.cluster.Members {
		b.until("the member waits for a restore", func(ctx context.Context) error {
			s, err := m.Status(ctx)
			if err == nil && s.GetPhase() != ballastv1.Phase_PHASE_BLANK {
				err = fmt.Errorf("it is %v", s.GetPhase())
			}
			return err
		})
	}
	said, last := b.restoreFirst(target, "--identity", identity)
	if t.Log(said); strings.Contains(said, "warning") {
		t.Error("blank members are taken for old ones")
	}
	count, span := lost(acknowledged, last, disaster)
	t.Logf("lost %d of %d acknowledged writes, those of the last %v", count, len(acknowledged), span.Round(time.Millisecond))
	if span > 5*time.Second {
		t.Error("that is more than 5 seconds")
	}
	b.awaitThreeVoters()
	wantEntries(t, b.entries(last), seen[:min(last, uint64(len(seen)))])

	// The archiver was never told of the restore, and continues with the new history.
	b.awaitArchived(a.status, b.credit(int(a.status().Sequence-min(last, a.status().Sequence))+100))
	before := b.entries(b.credit(1))
	second := time.Unix(0, before[len(before)-1].GetLogTime()).Truncate(time.Second).Add(time.Second)
	time.Sleep(time.Until(second.Add(time.Second))) // log time is what this test is about
	balance, err := b.client.Account(b.ctx, account(0))
	must(t, err)
	b.submit(client.NewDebit(account(0), balance.GetPosted(), client.ID("wrong")))
	b.awaitArchived(a.status, b.credit(100))
	b.run(0, []string{"ballast", "archive", "verify", target, "--identity", identity, "--all"}, "sound")
	a.kill()
	b.destroy()
	said, last = b.restoreFirst(target, "--identity", identity, "--until", second.UTC().Format(time.DateTime))
	t.Log(said)
	again, err := b.client.Account(b.ctx, account(0))
	must(t, err)
	if last != uint64(len(before)) || again.GetPosted() != balance.GetPosted() {
		t.Fatalf("restored %d entries and the balance %d, want %d and %d", last, again.GetPosted(), len(before), balance.GetPosted())
	}
	wantEntries(t, b.entries(last), before)
}

// awaitThreeVoters waits until the blank members have joined.
func (b *bank) awaitThreeVoters() {
	b.t.Helper()
	b.until("three members vote", func(ctx context.Context) error {
		s, err := b.cluster.Member(1).Status(ctx)
		if err == nil && strings.Count(fmt.Sprint(s.GetMembers()), "ROLE_VOTER") != 3 {
			err = fmt.Errorf("the members are %v", s.GetMembers())
		}
		return err
	})
	must(b.t, b.cluster.WaitEqual(b.ctx))
}

// wantEntries checks that got begins with the wanted entries, field by field.
func wantEntries(t *testing.T, got, want []*ballastv1.Entry) {
	t.Helper()
	for i := range want {
		if !proto.Equal(got[i], want[i]) {
			t.Fatalf("restored the entry %v, want %v", got[i], want[i])
		}
	}
	t.Logf("%d of %d restored entries were compared, and are equal", len(want), len(got))
}

// TestRestoreKeepsCertificates: it is refused while an old member answers, and warns of silent
// ones. Old members cannot join, and tokens are off.
func TestRestoreKeepsCertificates(t *testing.T) {
	t.Parallel()
	b, target := openBank(t, testcluster.Options{TLS: true}), t.TempDir()
	_, _, err := b.client.Operator().CreateToken(b.ctx, client.TokenTerms{Name: "shop", Role: "writer", Expires: time.Now().Add(time.Hour)})
	must(t, err)
	last := b.credit(10)
	b.run(0, []string{"ballast", "archive", "run", target, "--once"}, fmt.Sprintf("up to entry %d", last))
	first, second, third := b.cluster.Member(1), b.cluster.Member(2), b.cluster.Member(3)
	restore := []string{"ballastd", "restore", target, "--config", configOf(first)}
	b.run(1, append(restore, "--data-dir", filepath.Join(t.TempDir(), "data")), first.Name+" at "+first.MemberAddress+" is running")
	must(t, first.Kill())
	must(t, second.Kill())
	must(t, os.RemoveAll(first.DataDir()))
	b.run(1, restore, third.Name+" at "+third.MemberAddress+" is running", "stop all old members")
	must(t, third.Kill())

	said, _ := b.restoreFirst(target)
	for _, text := range []string{"Certificates stay valid", "old member " + second.Name, "old member " + third.Name, "1 token is off"} {
		if !strings.Contains(said, text) {
			t.Errorf("the restore does not say %q:\n%s", text, said)
		}
	}
	if got := b.credit(1); got != last+1 {
		t.Errorf("the first entry after the restore is %d, want %d", got, last+1)
	}
	if tokens, err := b.client.Operator().Tokens(b.ctx); err != nil || len(tokens) != 1 || !tokens[0].GetUnconfirmed() {
		t.Errorf("the tokens are %v, %v; want one that is off", tokens, err)
	}
	must(t, second.Start())
	if code, err := second.Wait(b.ctx); err != nil || code != 78 {
		t.Errorf("an old member ends with %d, %v; want 78", code, err)
	}
	must(t, second.WipeTo(b.ctx, regexp.MustCompile(`recovery epoch is (\d+)`).FindStringSubmatch(said)[1]))
	must(t, second.Start())
	b.run(0, []string{"ballast", "members", "add", second.OperatorAddress, "--non-voter", "--timeout", "2m"})
	b.run(0, []string{"ballast", "archive", "run", target, "--once"})
	b.run(0, []string{"ballast", "archive", "list", target}, "History "+b.cluster.ID.String()+".0:")
	b.run(0, []string{"ballast", "archive", "verify", target}, "one of 2", "sound")
	b.run(1, []string{"ballast", "archive", "verify", target, "--until", "2020-01-31"}, "means 2020-01-31 00:00:00 UTC", "of this history")
}

// TestArchiverRole: its certificate can copy, and do nothing else. A reader's cannot copy.
func TestArchiverRole(t *testing.T) {
	t.Parallel()
	b, target := openBank(t, testcluster.Options{Members: 1, TLS: true}), t.TempDir()
	operator := b.env
	as := func(role tlsauth.Role) {
		files, err := b.cluster.Issue(role, role.String())
		must(t, err)
		b.env = append(slices.Clip(operator), certificateEnv(files)...)
	}
	as(tlsauth.Writer)
	b.run(1, []string{"ballast", "archive", "run", target, "--once"}, "needs the role archiver")
	as(tlsauth.Archiver)
	b.run(0, []string{"ballast", "archive", "run", target, "--once"})
	for _, line := range []string{"balance account-0", "credit account-0 1", "snapshot take", "settings get", "token list"} {
		b.run(1, append([]string{"ballast"}, strings.Fields(line)...), "needs the role")
	}
}

// TestWatchingTheArchive: the metrics and the doctor show the lag and the newest trial restore.
func TestWatchingTheArchive(t *testing.T) {
	b, target := alone(t), t.TempDir()
	a := b.startArchiver(nil, target, "--interval", "50ms")
	b.awaitArchived(a.status, b.credit(10))
	doctor := []string{"ballast", "cluster", "doctor", "--archive", a.address}
	b.run(1, doctor, "has never had a good trial restore")
	a.kill()
	b.run(1, doctor, "archive-silent")
	b.run(0, []string{"ballast", "archive", "verify", target}, "sound")
	b.run(0, []string{"ballast", "archive", "list", target}, "verified at")

	a = b.startArchiver(nil, target, "--interval", "50ms")
	b.until("the trial is known", func(context.Context) error {
		if s := a.status(); time.Since(s.Verified) > time.Hour || s.Complete.IsZero() {
			return fmt.Errorf("the status is %+v", s)
		}
		return nil
	})
	for _, name := range archiver.MetricNames() {
		if !strings.Contains(string(a.page("/metrics")), "\n"+name+" ") {
			t.Errorf("the archiver lacks the metric %s", name)
		}
	}

	a.kill()
	logs, err := filepath.Glob(filepath.Join(target, "*", "log", "*"))
	must(t, err)
	must(t, os.WriteFile(logs[len(logs)-1], []byte("damaged"), 0o600))
	b.run(1, []string{"ballast", "archive", "verify", target}, "damaged: ", filepath.Base(logs[len(logs)-1]))
}
