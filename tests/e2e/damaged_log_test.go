package e2e

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// logStores returns the default store of the raft log. The slow tier adds the other store.
func logStores() []string {
	if slow.Enabled() {
		return []string{"wal", "boltdb"}
	}
	return []string{"wal"}
}

// eachLogStore runs a test on a cluster of each kind of log.
func eachLogStore(t *testing.T, members int, test func(t *testing.T, b *bank)) {
	t.Parallel()
	for _, kind := range logStores() {
		t.Run(kind, func(t *testing.T) {
			config := map[string]string{"log_store": kind, "log_level": "debug"}
			test(t, openBank(t, testcluster.Options{ByHand: true, Members: members, Config: config}))
		})
	}
}

func payment(n int) string { return fmt.Sprintf("payment-%d.", n) }

func (b *bank) pay(first, last int) {
	b.t.Helper()
	for n := first; n <= last; n++ {
		b.creditOnce(payment(n))
	}
	b.checkEqual()
}

// The ways to damage a log at an offset.
func flipBit(data []byte, at int) (offset int, damaged []byte) { return at, []byte{data[at] ^ 1} }

func zeroPage(_ []byte, at int) (offset int, damaged []byte) { return at &^ 4095, make([]byte, 4096) }

// damageLog damages every copy of a text in the files of a member's raft log.
func damageLog(t *testing.T, m *testcluster.Member, text string, how func([]byte, int) (int, []byte)) {
	t.Helper()
	hits := 0
	must(t, filepath.WalkDir(filepath.Join(m.DataDir(), "raft"), func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		file, err := os.OpenFile(path, os.O_RDWR, 0)
		must(t, err)
		data, err := io.ReadAll(io.LimitReader(file, 4<<20))
		must(t, err)
		for at := range data {
			if bytes.HasPrefix(data[at:], []byte(text)) {
				offset, damaged := how(data, at)
				_, err = file.WriteAt(damaged, int64(offset))
				must(t, err)
				hits++
			}
		}
		return file.Close()
	}))
	if hits == 0 {
		t.Fatalf("%q is not in the raft log of %s", text, m.Name)
	}
}

func reportsCondition(ctx context.Context, m *testcluster.Member, name string) bool {
	s, _ := m.Operator().Status(ctx, &ballastv1.StatusRequest{WhileStarting: true})
	return slices.ContainsFunc(s.GetConditions(), func(c *ballastv1.Condition) bool { return c.GetName() == name })
}

func (b *bank) waitReportsCondition(m *testcluster.Member, name string) {
	b.t.Helper()
	must(b.t, testcluster.Until(b.ctx(), m.Name+" reports "+name, func(ctx context.Context) error {
		if !reportsCondition(ctx, m, name) {
			return errors.New("it does not")
		}
		return nil
	}))
}

// joinLogs runs the command on the directories of some members.
func (b *bank) joinLogs(members []*testcluster.Member, code int, flags []string, says ...string) {
	b.t.Helper()
	args := []string{"join-logs"}
	for _, m := range members {
		args = append(args, m.DataDir())
	}
	wantBallast(b, b.cluster.Binary(), code, append(args, flags...), says...)
}

// startJoined starts members on their new directories, as the runbook says.
func (b *bank) startJoined(members []*testcluster.Member, into string) {
	b.t.Helper()
	for _, m := range members {
		must(b.t, os.Rename(m.DataDir(), filepath.Join(into, m.Name+".old")))
		must(b.t, os.Rename(filepath.Join(into, m.Name), m.DataDir()))
		must(b.t, m.Start())
	}
}

// fingerprints returns a hash of each file in the members' data directories.
func fingerprints(t *testing.T, members []*testcluster.Member) map[string][32]byte {
	t.Helper()
	sums := map[string][32]byte{}
	for _, m := range members {
		must(t, filepath.WalkDir(m.DataDir(), func(path string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() {
				return err
			}
			file, err := os.Open(path)
			must(t, err)
			data, err := io.ReadAll(io.LimitReader(file, 4<<20))
			sums[path] = sha256.Sum256(data)
			return errors.Join(err, file.Close())
		}))
	}
	return sums
}

func TestCoveredDamageInTheLogStopsNoMember(t *testing.T) {
	eachLogStore(t, 3, func(t *testing.T, b *bank) {
		b.pay(1, 120)
		b.takeSnapshots()
		b.pay(121, 125)
		must(t, b.cluster.StopAll(b.ctx()))
		for i, m := range b.cluster.Members { // one at a time: none of them needs another
			damageLog(t, m, payment(10+30*i), zeroPage)
			must(t, m.Start())
			b.saysSoon(m, "the raft log is repaired")
			must(t, m.Kill())
		}
		must(t, b.cluster.StartAll())
		b.checkEqual()
		b.check()
	})
}

func TestRunningMemberRepairsItsLog(t *testing.T) {
	eachLogStore(t, 3, func(t *testing.T, b *bank) {
		b.pay(1, 100)
		leader, followers := b.leader(), b.followers()
		damageLog(t, followers[0], payment(50), zeroPage)
		damageLog(t, followers[1], payment(100), flipBit)
		damageLog(t, leader, payment(1), flipBit)
		for _, m := range b.cluster.Members {
			b.saysSoon(m, "the scrub found damage")
			b.saysSoon(m, "has been written anew")
		}
		b.pay(101, 103)
		for _, m := range b.cluster.Members {
			must(t, m.Kill())
		}
		for _, m := range b.cluster.Members {
			wantBallast(b, b.cluster.Binary(), 0, []string{"snapshot", "verify", "--data-dir", m.DataDir()})
		}
		must(t, b.cluster.StartAll())
		b.check()
	})
}

func TestStatusNamesADamagedLogUntilItIsRepaired(t *testing.T) {
	eachLogStore(t, 1, func(t *testing.T, b *bank) {
		b.pay(1, 5)
		m := b.leader()
		damageLog(t, m, payment(3), flipBit)
		b.waitReportsCondition(m, "damaged")
		b.saysSoon(m, "has been written anew")
		must(t, m.Kill())
		must(t, m.Start())
		b.check()
	})
}

// The damaged member and one that lags are a majority, but must not elect a leader: only the third
// member has the last payments.
func TestMemberWithADamagedLogVotesOnlyAfterItsRepair(t *testing.T) {
	for name, damage := range map[string]func(*testing.T, *testcluster.Member){
		"entry": func(t *testing.T, m *testcluster.Member) { damageLog(t, m, payment(7), flipBit) },
		"term":  func(t *testing.T, m *testcluster.Member) { damageLog(t, m, "CurrentTerm", zeroPage) },
		"end": func(t *testing.T, m *testcluster.Member) {
			damageLog(t, m, payment(9), func(_ []byte, at int) (int, []byte) {
				return at &^ 4095, bytes.Repeat([]byte{0xa5}, 4096)
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			eachLogStore(t, 3, func(t *testing.T, b *bank) {
				b.pay(1, 3)
				leader, followers := b.leader(), b.followers()
				damaged, lagging := followers[0], followers[1]
				must(t, lagging.Kill())
				b.pay(4, 9)
				must(t, errors.Join(damaged.Kill(), leader.Kill()))
				damage(t, damaged)
				must(t, errors.Join(damaged.Start(), lagging.Start()))
				b.waitReportsCondition(damaged, "log-incomplete")
				must(t, leader.Start())
				b.saysSoon(damaged, "the raft log is repaired")
				b.pay(10, 11)
				must(t, leader.Kill()) // the repaired member votes again
				b.pay(12, 13)
				b.check()
			})
		})
	}
}

func TestJoinedLogsHaveEveryWrite(t *testing.T) {
	eachLogStore(t, 3, func(t *testing.T, b *bank) {
		all, into := b.cluster.Members, filepath.Join(t.TempDir(), "joined")
		b.pay(1, 30)
		b.joinLogs(all, 78, nil, "in use")
		must(t, b.cluster.StopAll(b.ctx()))
		for i, m := range all {
			damageLog(t, m, payment(5+5*i), flipBit)
			must(t, m.Start())
		}
		b.waitSays(3, "stop all members and run ballastd join-logs", "cluster", "doctor")
		must(t, b.cluster.StopAll(b.ctx()))
		wantBallast(b, b.cluster.Binary(), 1, []string{"recover", "--config", all[0].Dir + "/ballastd.toml"}, "ballastd join-logs")

		before := fingerprints(t, all)
		b.joinLogs(all, 0, nil, "cannot be read", "It has every acknowledged write", "Nothing was written")
		b.joinLogs(all, 1, []string{"--into", all[0].DataDir() + "/joined"}, "would change the data directory")
		must(t, os.MkdirAll(filepath.Join(into+".incomplete", all[0].Name, "raft"), 0o700)) // an interrupted run
		b.joinLogs(all, 0, []string{"--into", into}, filepath.Join(into, all[2].Name))
		b.joinLogs(all, 1, []string{"--into", into}, "exists already")
		if !maps.Equal(before, fingerprints(t, all)) {
			t.Fatal("the old directories were changed")
		}
		b.startJoined(all, into)
		b.check()
		b.pay(31, 32)
		if s, err := b.leader().Status(b.ctx()); err != nil || s.GetRecoveryEpoch() != 0 {
			t.Errorf("recovery epoch %d, %v", s.GetRecoveryEpoch(), err)
		}
	})
}

// phraseOf returns the phrase that a join asks for.
func (b *bank) phraseOf(members []*testcluster.Member) string {
	b.t.Helper()
	args := []string{"join-logs"}
	for _, m := range members {
		args = append(args, m.DataDir())
	}
	out, _ := ballast(b, b.cluster.Binary(), args...)
	_, phrase, found := strings.Cut(out, "--phrase ")
	if !found {
		b.t.Fatal("the join asks for no phrase")
	}
	return strings.Trim(phrase, "\"\n")
}

func TestJoinStopsAtAnEntryThatNoMemberHas(t *testing.T) {
	eachLogStore(t, 3, func(t *testing.T, b *bank) {
		all, into := b.cluster.Members, filepath.Join(t.TempDir(), "joined")
		b.takeSnapshots()
		b.pay(1, 10)
		must(t, b.cluster.StopAll(b.ctx()))
		for i, m := range all {
			damageLog(t, m, payment(2+i), flipBit)
			damageLog(t, m, payment(8), flipBit)
		}
		b.joinLogs(all, 1, []string{"--into", into}, "No member has a usable copy of entry", "nothing was written")
		b.joinLogs(all, 0, []string{"--into", into, "--phrase", b.phraseOf(all)}, "new recovery epoch", "cluster finish-restore")
		b.startJoined(all, into)
		b.expected["account-0"] -= 3 * 5
		b.check()
		b.pay(8, 10) // their callers send them again
		b.check()
	})
}

func TestOnlyMemberWithADamagedLog(t *testing.T) {
	eachLogStore(t, 1, func(t *testing.T, b *bank) {
		all := b.cluster.Members
		m := b.leader()
		into := filepath.Join(t.TempDir(), "joined")
		b.pay(1, 5)
		must(t, m.Kill())
		damageLog(t, m, "ballast.vote", flipBit) // it has promised nothing to others
		must(t, m.Start())
		b.check()
		must(t, m.Kill())
		damageLog(t, m, payment(4), flipBit)
		must(t, m.Start())
		if code, err := m.Wait(b.ctx()); code != 78 || err != nil {
			t.Fatalf("it ended with code %d, %v", code, err)
		}
		b.says(m, "found that the raft log is damaged at entry", "ballastd join-logs")
		b.joinLogs(all, 0, []string{"--into", into, "--phrase", b.phraseOf(all)})
		b.startJoined(all, into)
		b.expected["account-0"] -= 2 * 5
		b.check()
	})
}

// The third directory is lost, and one of the others lags behind the newest snapshot.
func TestJoinOfAMajorityWithDifferentSnapshots(t *testing.T) {
	eachLogStore(t, 3, func(t *testing.T, b *bank) {
		into := filepath.Join(t.TempDir(), "joined")
		b.pay(1, 3)
		two := b.followers()
		must(t, two[0].Stop(b.ctx()))
		b.pay(4, 6)
		b.takeSnapshots()
		b.pay(7, 9)
		must(t, b.cluster.StopAll(b.ctx()))
		damageLog(t, two[0], payment(2), flipBit)
		damageLog(t, two[1], payment(5), flipBit)
		b.joinLogs(two, 0, []string{"--into", into}, "its data directory was not given", "It has every acknowledged write")
		b.startJoined(two, into)
		b.check()
		b.pay(10, 11)
	})
}
