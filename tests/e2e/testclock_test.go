package e2e

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testbuild"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/tests/internal/fixture"
)

const oneDay = 24 * time.Hour

func (b *bank) clockShows(want time.Time) {
	b.t.Helper()
	now, testClock, err := b.client.Clock(b.ctx())
	if must(b.t, err); !testClock || !now.Equal(want) {
		b.t.Fatalf("the clock shows %s (test clock: %v), want %s", now, testClock, want)
	}
}

// The clock moves only when it is advanced, and once for each advance, whoever leads.
func TestTestClockOutlivesLeadersAndRestarts(t *testing.T) {
	start := time.Date(2003, 1, 1, 0, 0, 0, 0, time.UTC)
	b := openBank(t, testcluster.Options{Clock: start})
	first := &ballastv1.AdvanceClockRequest{Id: "first", By: int64(oneDay)}
	_, err := b.client.SubmitAdvance(b.ctx(), first)
	must(t, err)
	b.takeSnapshot()

	const callers, steps = 4, 25
	var advancing sync.WaitGroup
	underWay, leader, ctx := make(chan struct{}, callers), b.leader(), b.ctx()
	for range callers {
		advancing.Go(func() {
			for i := range steps {
				if i == 2 {
					underWay <- struct{}{}
				}
				if _, err := b.client.AdvanceClock(ctx, oneDay); err != nil {
					t.Error(err)
				}
			}
		})
	}
	<-underWay
	err = leader.Kill()
	advancing.Wait()
	must(t, err)
	want := start.AddDate(0, 0, 1+callers*steps)
	b.clockShows(want)

	must(t, leader.Start())
	b.checkEqual()
	must(t, b.cluster.StopAll(b.ctx()))
	must(t, b.cluster.StartAll())
	again, err := b.client.SubmitAdvance(b.ctx(), first)
	if must(t, err); !again.GetReplayed() || again.GetTime() != start.Add(oneDay).UnixNano() {
		t.Errorf("the repeat of the first advance is answered with %v", again)
	}
	b.credit(4)
	b.check()
	b.clockShows(want)
	b.checkEqual()
}

func (b *bank) advance(by time.Duration) {
	b.t.Helper()
	_, err := b.client.AdvanceClock(b.ctx(), by)
	must(b.t, err)
}

// Far more falls due than one proposal handles. The callers' ids have the real time, which is
// decades away.
func TestAllThatFellDueIsDoneAfterAnAdvance(t *testing.T) {
	for _, year := range []int{2003, 2070} {
		t.Run(fmt.Sprint(year), func(t *testing.T) {
			b := openBank(t, testcluster.Options{Members: 1, Clock: time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC)})
			const accounts = 1500
			var ops []*operation
			for i := range accounts {
				account := fmt.Sprint("trial-", i)
				ops = append(ops, client.NewCreateAccount(account, "usd", client.Limits{}, client.ID(client.NewID())),
					client.NewCreateGrant(account, 10, client.GrantTerms{Expires: client.Expiry{In: 14 * oneDay}}, client.ID(client.NewID())),
					client.NewHold(account, 1, client.HoldTerms{Timeout: time.Hour}, client.ID(client.NewID())))
			}
			ops = append(ops, client.NewSetAllowance("account-0", client.Allowance{Amount: 5, Every: "day", Timezone: "Europe/Berlin"}))
			results, err := b.client.Submit(b.ctx(), ops...)
			must(t, err)
			for i, r := range results {
				must(t, client.AsRefusal(ops[i], r))
			}
			late := client.ID(client.NewID())
			refuse := func() {
				t.Helper()
				if _, err := b.client.Debit(b.ctx(), "account-1", 7, late); !errors.Is(err, client.ErrInsufficientFunds) {
					t.Fatalf("the debit that was refused: %v", err)
				}
			}
			refuse()
			entries := func() uint64 {
				status, err := b.cluster.Member(1).Status(b.ctx())
				must(t, err)
				return status.GetJournalLength()
			}

			before := entries()
			b.advance(14 * oneDay)
			if got := entries() - before; got != 2*accounts+2*14 {
				t.Errorf("%d entries are written, want one for each hold and trial, and two for each day", got)
			}
			b.advance(3653 * oneDay)
			_, err = b.client.Credit(b.ctx(), "account-1", 7, client.ID(client.NewID()), client.WithIssuedAt(time.Now()))
			must(t, err)
			refuse()
			b.expected["account-0"], b.expected["account-1"] = 5, 7
			b.check()
		})
	}
}

// A hold, the window of a cap and the back-off of a top-up go on in a restored cluster where they
// stood, and end at their exact instants.
func TestTestClockIsRestoredFromABackup(t *testing.T) {
	start := time.Date(2003, 1, 1, 0, 0, 0, 0, time.UTC)
	b := openBank(t, testcluster.Options{Members: 1, Clock: start})
	done := func(_ *ballastv1.Result, err error) {
		t.Helper()
		must(t, err)
	}
	topUps := func() []*ballastv1.TopUpRecord {
		leased, err := b.client.LeaseTopUps(b.ctx(), "worker", 1, time.Minute)
		must(t, err)
		return leased
	}
	done(b.client.Credit(b.ctx(), "account-0", 100))
	hold, _, err := b.client.Hold(b.ctx(), "account-0", 5, client.HoldTerms{Timeout: time.Hour})
	must(t, err)
	done(b.client.Credit(b.ctx(), "account-1", 100))
	done(b.client.SetVelocity(b.ctx(), "account-1", []client.Cap{{Window: time.Hour, Limit: 10}}))
	done(b.client.Debit(b.ctx(), "account-1", 10))
	done(b.client.SetTopUpPolicy(b.ctx(), "account-2", client.TopUpPolicy{Threshold: 1, Amount: 9, BackOff: time.Hour, KeyLifetime: oneDay}))
	declined := topUps()[0]
	done(b.client.SettleTopUp(b.ctx(), declined.GetId(),
		client.Settlement{Outcome: ballastv1.TopUpOutcome_TOP_UP_OUTCOME_DECLINED, Lease: declined.GetLease()}))
	b.advance(time.Hour - 1)

	file, to := filepath.Join(t.TempDir(), "bank.backup"), newEmptyCluster(t)
	wantBallast(b, ballastProgram(t), 0, []string{"backup", file})
	must(t, os.RemoveAll(to.Member(1).DataDir()))
	must(t, to.Member(1).Restore(b.ctx(), file))
	b = formRestored(t, to)
	must(t, b.client.Operator().AllowWorkers(b.ctx()))
	b.clockShows(start.Add(time.Hour - 1))
	for _, over := range []bool{false, true} {
		got, err := b.client.GetHold(b.ctx(), hold)
		must(t, err)
		expired, charged := got.GetState() == ballastv1.HoldState_HOLD_STATE_EXPIRED, len(topUps()) == 1
		if expired != over || charged != over {
			t.Errorf("the hour is over: %v, the hold has expired: %v, there is a top-up: %v", over, expired, charged)
		}
		if !over {
			if _, err := b.client.Debit(b.ctx(), "account-1", 1); !errors.Is(err, client.ErrVelocityExceeded) {
				t.Errorf("a debit within the window: %v", err)
			}
		}
		b.advance(1)
	}
	b.advance(time.Hour)
	done(b.client.Debit(b.ctx(), "account-1", 10))
}

func TestOtherClustersGetNoTestClock(t *testing.T) {
	b := openBank(t, testcluster.Options{ByHand: true, Members: 1, HTTP: true})
	m := b.cluster.Member(1)
	if err := b.client.Operator().BootstrapWithTestClock(b.ctx(), m.OperatorAddress, time.Now().AddDate(9, 0, 0)); err == nil {
		t.Error("a cluster in use was bootstrapped with a test clock")
	}
	if _, err := b.client.AdvanceClock(b.ctx(), oneDay); !errors.Is(err, client.ErrNoTestClock) {
		t.Errorf("advance: %v", err)
	}
	wantBallast(b, ballastProgram(t), 1, []string{"clock", "advance", "14d"}, "follows real time")
	wantHTTP(t, "POST", "http://"+m.HTTPAddress+"/v1/clock/advance", `{"by": "14d"}`, 409, "no_test_clock")
	b.credit(1)
	now, testClock, err := b.client.Clock(b.ctx())
	if must(t, err); testClock || time.Since(now).Abs() > time.Hour {
		t.Errorf("the clock shows %s (test clock: %v)", now, testClock)
	}
}

// wantHTTP makes a request whose Idempotency-Key is its body.
func wantHTTP(t *testing.T, method, url, body string, status int, says string) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
	must(t, err)
	request.Header.Set("Idempotency-Key", strings.NewReplacer(" ", "", `"`, "").Replace(body))
	request.Close = true
	answer, err := http.DefaultClient.Do(request)
	must(t, err)
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if must(t, err); answer.StatusCode != status || !strings.Contains(string(text), says) {
		t.Errorf("%s %s %s: %d %s, want %d and %q", method, url, body, answer.StatusCode, text, status, says)
	}
}

type dev = fixture.Dev

// startDev starts one member on free ports, unless the flags say otherwise.
func startDev(t *testing.T, program string, flags ...string) dev {
	t.Helper()
	return fixture.StartDev(t, program, nil, append([]string{"--port", "0", "--nodes", "1"}, flags...)...)
}

// This is how docs/recipes/testing.md uses ballast dev.
func TestDevForUsersTests(t *testing.T) {
	t.Parallel()
	program := filepath.Join(testbuild.Programs(t, "ballast", "ballastd"), "ballast")
	run := func(code int, says string, args ...string) {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), program, append(args, "--timeout", patience.String())...)
		if out, err := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != code || !strings.Contains(string(out), says) {
			t.Errorf("ballast %v: %v\n%s\nwant exit code %d and %q", args, err, out, code, says)
		}
	}
	kept := startDev(t, program, "--dir", t.TempDir(), "--clock", "2027-01-01")
	temporary := startDev(t, program, "--temp")
	if kept.Clock != "2027-01-01T00:00:00Z" || temporary.Clock != "" || kept.Endpoints == temporary.Endpoints {
		t.Fatalf("the clusters are %+v and %+v", kept, temporary)
	}
	temporary.Stop()
	if _, err := os.Stat(temporary.Dir); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("%s is left: %v", temporary.Dir, err)
	}

	at := "--endpoints=" + kept.Endpoints
	run(0, "2027-01-15T00:00:00Z", "clock", "advance", "14d", "--id", "trial", at)
	run(0, "has not moved again", "clock", "advance", "14d", "--id", "trial", at)
	run(0, "2027-03-28T22:00:00Z", "clock", "advance", "--to", "2027-03-29T00:00:00+02:00", at)
	run(1, "cannot go back", "clock", "advance", "--to", "2027-01-01", at)
	run(1, "at most 10 years", "clock", "advance", "3654d", at)
	run(2, "use --to", "clock", "advance", "2027-05-01", at)
	for _, replayed := range []bool{false, true} {
		wantHTTP(t, "POST", kept.HTTP+"/v1/clock/advance", `{"by": "2h"}`, 200, fmt.Sprintf(`"2027-03-29T00:00:00Z","replayed":%v`, replayed))
	}
	wantHTTP(t, "POST", kept.HTTP+"/v1/clock/advance", `{"by": "2h", "to": "2028-01-01T00:00:00Z"}`, 400, "either by or to")
	wantHTTP(t, "GET", kept.HTTP+"/v1/clock", "", 200, `"2027-03-29T00:00:00Z","test_clock":true`)
	wantHTTP(t, "GET", kept.HTTP+"/console/", "", 200, "This cluster is for tests")
	wantHTTP(t, "GET", kept.HTTP+"/console/books", "", 200, "March 2027")
	run(0, "its clock stands at 2027-03-29T00:00:00Z", "status", at)
	run(0, "2027-03-29T00:00:00Z", "clock", "show", at)
	run(1, "has a test clock", "clock", "mend", "--forward", "1h", at)

	kept.Stop()
	run(1, "was made with --clock 2027-01-01T00:00:00Z", "dev", "--dir", kept.Dir, "--clock", "2028-01-01")
	if again := startDev(t, program, "--dir", kept.Dir); again.Clock != "2027-03-29T00:00:00Z" || again.Endpoints != kept.Endpoints {
		t.Errorf("after a restart the cluster is %+v, before it was %+v", again, kept)
	}
}
