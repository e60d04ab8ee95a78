package redis

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/faults"
	"github.com/ballastdb/ballast/internal/testing/resptest"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// startPayers starts a payer with each of the guide's connections.
func (d *deployment) startPayers(withIDs bool) (payers []*payer) {
	for _, library := range guideClients {
		account := library
		if !withIDs {
			account += "-plain"
		}
		d.open(account)
		payers = append(payers, startPayer(d.t, account, d.connect(d.t, library, withIDs), withIDs))
	}
	awaitPayments(d.t, payers)
	return payers
}

// checkBooks stops the payers. Every acknowledged payment must be booked, and none twice.
func (d *deployment) checkBooks(payers []*payer) {
	for _, p := range payers {
		p.stop()
		seen, booked := p.seen(), d.balance(p.account)
		report := d.t.Logf
		if booked < seen.done || booked > seen.begun {
			report = d.t.Errorf
		}
		report("%s: %d payments, %d acknowledged, %d booked, %d errors %s",
			p.account, seen.begun, seen.done, booked, seen.failed, seen.lastError)
	}
}

func TestGuideConnectionsPay(t *testing.T) {
	d := deploy(t, testcluster.Options{})
	d.checkBooks(d.startPayers(true))
}

// The guide's connections pay with ids, and without ids under the settings that never resend. The
// test is not parallel, because their timeouts are short.
func TestGuideConnectionsFailOver(t *testing.T) {
	slow.Test(t)
	d := deploy(t, testcluster.Options{})
	plain := d.startPayers(false)
	payers := append(d.startPayers(true), plain...)

	// Syncs take longer than the clients wait, so changes take effect after their calls have ended.
	failedBefore := map[*payer]int64{}
	for _, p := range plain {
		failedBefore[p] = p.seen().failed
	}
	for _, m := range d.cluster.Members {
		must(t, m.SetFaults(faults.Faults{LogStall: 3 * time.Second}))
	}
	for p, before := range failedBefore {
		await(t, p.account+" gives up a payment", func(context.Context) error {
			if p.seen().failed == before {
				return errNotYet
			}
			return nil
		})
	}
	must(t, d.cluster.Heal())
	awaitPayments(t, payers)

	// Each fault hits every member in turn, so it hits every client. It lasts until all pay again.
	for i, fault := range []func(int) func(){d.freeze, d.cut, d.shutDown} {
		for host := range d.sentinels {
			d.settle()
			began, undo := time.Now(), fault(host)
			awaitPayments(t, payers)
			t.Logf("fault %d of member %d lasted %v", i+1, host+1, time.Since(began))
			undo()
		}
	}
	d.checkBooks(payers)
}

// go-redis uses up all its resends at a Sentinel that refuses connections, before it asks another.
func TestGoRedisSoonLeavesAStoppedMember(t *testing.T) {
	slow.Test(t)
	d := deploy(t, testcluster.Options{})
	d.open("ann")
	payers := []*payer{startPayer(t, "ann", d.connect(t, "go-redis", true), true)}
	awaitPayments(t, payers)
	forgetStart(payers)
	for host := range d.sentinels {
		d.settle()
		undo := d.shutDown(host)
		awaitPayments(t, payers)
		undo()
	}
	d.checkBooks(payers)
	if longest := payers[0].seen().longest; longest > 4*time.Second {
		t.Errorf("no payment was acknowledged for %v", longest)
	}
}

func TestCutOffMemberSendsItsClientsOn(t *testing.T) {
	t.Parallel()
	d := deploy(t, testcluster.Options{})
	d.settle()
	address := d.sentinels[0]
	idle, err := d.dial(t.Context(), t, address)
	must(t, err)
	conn, err := d.dial(t.Context(), t, address)
	must(t, err)
	subscriber := sentinelClient{t, conn}
	subscriber.do("SUBSCRIBE +sdown")

	undo := d.cut(0)
	subscriber.awaitMessage("[message +sdown master mymaster " + hostAndPort(d.cluster.Member(1)))
	if answer, err := idle.Answer(); !errors.Is(err, io.EOF) {
		t.Errorf("the idle connection was not closed: %s, %v", answer, err)
	}
	for command, want := range map[string]string{
		"SENTINEL get-master-addr-by-name shop": "-IDONTKNOW", "SENTINEL masters": "[]", "SENTINEL master shop": "-ERR No such master",
	} {
		await(t, command, func(context.Context) error { return contains(d.ask(t, address, command), want) })
	}
	undo()
	d.settle()
}

func TestPredisGetsPastACutOffMember(t *testing.T) {
	if exec.CommandContext(t.Context(), "php", "-r", `require "Predis/Autoloader.php";`).Run() != nil {
		t.Skip("Predis is not installed (Debian: php-cli php-predis)")
	}
	t.Parallel()
	d := deploy(t, testcluster.Options{})
	d.open("ann")
	d.cut(0)
	await(t, "the first member names no master", func(context.Context) error {
		return contains(d.ask(t, d.sentinels[0], "SENTINEL master shop"), "-ERR No such master")
	})
	await(t, "Predis pays", func(ctx context.Context) error { // the others may still be electing a leader
		out, err := exec.CommandContext(ctx, "php", append([]string{"testdata/predis.php", d.ca, d.token}, d.sentinels...)...).CombinedOutput()
		if err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	})
	if balance := d.balance("ann"); balance != 1 {
		t.Errorf("the balance is %d after one credit of 1", balance)
	}
}

// ioredis writes each command by itself, which makes a TLS record of each.
func TestArrivedCommandsShareProposals(t *testing.T) {
	const commands, invalid = 400, 123
	d := deploy(t, testcluster.Options{Members: 1})
	d.open("ann")
	conn, err := d.dial(t.Context(), t, d.sentinels[0])
	must(t, err)
	index := func() uint64 {
		status, err := d.cluster.Member(1).Status(t.Context())
		must(t, err)
		return status.GetAppliedIndex()
	}
	send := func(text string) {
		_, err := io.WriteString(conn, text)
		must(t, err)
	}
	before, resume := index(), d.freeze(0)
	var answers []string
	for n := range commands {
		send(resptest.Encode("INCR", fmt.Sprint("balance:ann?id=", n)))
		answers = append(answers, strconv.Itoa(n+1))
		if n == invalid {
			send(resptest.Encode("INCR", "balance:@reserved?id=invalid"))
			answers = append(answers, "-ERR")
		}
	}
	send("*2\r\n$3\r\nGET") // half of a command delays no answer
	resume()
	for _, want := range answers {
		answer, err := conn.Answer()
		must(t, errors.Join(err, contains(answer, want)))
	}
	entries := index() - before
	t.Logf("%d commands took %d log entries", commands, entries)
	if entries > commands/8 {
		t.Error("too many entries")
	}
}

// Reads between changes need a round for each change. Together these take longer than one command
// may take.
func TestLongPipelineDoesNotTimeOut(t *testing.T) {
	const pairs = 80
	d := deploy(t, testcluster.Options{Members: 1})
	d.open("ann")
	conn, err := d.dial(t.Context(), t, d.sentinels[0])
	must(t, err)
	must(t, d.cluster.Member(1).SetFaults(faults.Faults{LogStall: 40 * time.Millisecond}))
	_, err = io.WriteString(conn, strings.Repeat("INCR balance:ann\r\nGET balance:ann\r\n", pairs))
	must(t, err)
	for n := range 2 * pairs {
		if answer, err := conn.Answer(); answer != strconv.Itoa(n/2+1) {
			t.Fatalf("answer %d is %s, %v", n, answer, err)
		}
	}
}
