package redis_test

import (
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/fsm"
)

// openWithDebtLimit returns a connection to a member on which ann has 100, and may owe 200.
func openWithDebtLimit(t *testing.T, settings map[string]string) *talk {
	s := open(t, settings)
	_, err := s.client.CreateAccount(t.Context(), "ann", "usd", client.Limits{}, client.WithDebtLimit(200))
	must(t, err)
	c := s.connect()
	c.want("100", "BALLAST.CREDIT balance:ann 100 payment")
	return c
}

func TestChargeBooksWhatTheDebtLimitAllows(t *testing.T) {
	c := openWithDebtLimit(t, nil)
	c.want("[0 0 100]", "BALLAST.CHARGE balance:ann 0 free")
	c.want("[250 0 -150]", "BALLAST.CHARGE balance:ann 250 call-1")
	c.want("[50 30 -200]", "BALLAST.CHARGE balance:ann 80 call-2")
	c.want("[50 30 -200]", "BALLAST.CHARGE balance:ann 80 call-2")
	c.want("[0 5 -200]", "BALLAST.CHARGE balance:ann 5 hold") // an id, not the option
	c.want("-CONFLICT", "BALLAST.CHARGE balance:ann 81 call-2")
	c.want("-UNKNOWN_ACCOUNT", "BALLAST.CHARGE balance:nobody 1 call-3")
	c.want("-ERR The amount is -1", "BALLAST.CHARGE balance:ann -1 call-4")
	c.want("-ERR Expected the option", "BALLAST.CHARGE balance:ann 1 call-4 HOLD job")
	c.want("-150", "BALLAST.REFUND call-2 ALL refund")
}

func TestOnlyRunningWorkPassesASuspension(t *testing.T) {
	s := open(t, nil)
	c := s.connect()
	c.want("OK", "SET balance:ann 0 NX")
	c.want("100", "BALLAST.CREDIT balance:ann 100 payment")
	c.want("40", "BALLAST.HOLD balance:ann 60 job")
	_, err := s.client.SetFrozen(t.Context(), "ann", client.Suspended)
	must(t, err)
	c.want("-ACCOUNT_FROZEN", "BALLAST.DEBIT balance:ann 1 new")
	c.want("-ACCOUNT_FROZEN", "BALLAST.HOLD balance:ann 1 next")
	c.want("[70 0 30]", "BALLAST.CHARGE balance:ann 70 job HOLD")
	c.want("35", "BALLAST.CREDIT balance:ann 5 gift")
}

func TestChargeEndsItsHold(t *testing.T) {
	c := openWithDebtLimit(t, nil)
	c.want("40", "BALLAST.HOLD balance:ann 60 free")
	c.want("[0 0 100]", "BALLAST.CHARGE balance:ann 0 free HOLD")
	c.want("40", "BALLAST.HOLD balance:ann 60 job")
	c.want("-CONFLICT", "BALLAST.CHARGE balance:ann 130 job")
	c.want("[130 0 -30]", "BALLAST.CHARGE balance:ann 130 job HOLD")
	c.want("[130 0 -30]", "BALLAST.CHARGE balance:ann 130 job ATTEMPT 2 hold")
	c.want("applied", "BALLAST.OUTCOME job/charge")
	c.want("[170 30 -200]", "BALLAST.CHARGE balance:ann 200 never-held HOLD")
}

func TestChargeInATransaction(t *testing.T) {
	c := openWithDebtLimit(t, nil)
	transact := func(answer string, commands ...string) {
		t.Helper()
		c.want("OK", "MULTI")
		for _, command := range commands {
			c.want("QUEUED", command)
		}
		c.want(answer, "EXEC")
	}
	c.want("40", "BALLAST.HOLD balance:ann 60 job")
	transact("-EXECABORT The balance of ann cannot be read", "GET balance:ann", "BALLAST.CHARGE balance:ann 10 job HOLD")
	for range 2 {
		transact("[[10 0 90] 1]", "BALLAST.CHARGE balance:ann 10 job HOLD", "INCR balance:alice")
	}
	transact("[90 [290 10 -200] -200]", "GET balance:ann", "BALLAST.CHARGE balance:ann 300 call", "GET balance:ann")
}

func TestOverrunOnTheKey(t *testing.T) {
	c := openWithDebtLimit(t, map[string]string{"redis_plain_writes": "all"})
	c.want("-INSUFFICIENT", "DECRBY balance:ann?id=plain 250")
	c.want("-INSUFFICIENT", "DECRBY balance:ann?id=text?overrun&id=more 250")
	c.want("-150", "DECRBY balance:ann?overrun&id=call-1 250")
	c.want("-150", "DECRBY balance:ann?overrun&id=call-1 250")
	c.want("-INSUFFICIENT", "DECRBY balance:ann?overrun&id=call-2 51")
	c.want("-140", "INCRBY balance:ann?overrun&id=credit 10")
	c.want("-191", "DECRBY balance:ann?overrun&id=call-2&attempt=2 51")
	c.want("-192", "HINCRBY user:ann?overrun quota -1")
	c.want("-1.93", "INCRBYFLOAT cash:ann?overrun&id=call-3 -0.01")
	c.want("-ERR The key", "DECR balance:ann?overrun&id=")
	c.want("-ERR This command cannot be an overrun", "INCREX balance:ann?overrun BYINT -1")
	c.want("-ERR This command cannot be an overrun", "BALLAST.HOLD balance:ann?overrun 1 job")
	c.want("-193", "GET balance:ann?overrun")
}

// A transaction with a conflict is sent again with the ids of release 0.2.0, which hide the job.
func TestTransactionDoesNotChargeAJobAgain(t *testing.T) {
	c := openWithDebtLimit(t, nil)
	for i, again := range []string{
		"BALLAST.CHARGE balance:ann 10 job-0", "BALLAST.CHARGE balance:ann 11 job-1",
		"DECRBY balance:ann?overrun&id=job-2 11", "BALLAST.HOLD balance:ann 10 job-3",
	} {
		c.want(fmt.Sprintf("[10 0 %d]", 90-10*i), fmt.Sprintf("BALLAST.CHARGE balance:ann 10 job-%d HOLD", i))
		c.want("OK", "MULTI")
		c.want("QUEUED", "INCR balance:alice")
		c.want("QUEUED", again)
		c.want("-EXECABORT CONFLICT", "EXEC")
	}
	c.want("[60 0]", "MGET balance:ann balance:alice")
}

func TestRefundFollowsItsChargeInAPipeline(t *testing.T) {
	c := openWithDebtLimit(t, nil)
	conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", c.site.address)
	must(t, err)
	defer conn.Close()
	_, err = io.WriteString(conn, strings.Join([]string{
		"BALLAST.DEBIT balance:ann 1 a", "BALLAST.REFUND a ALL refund-a",
		"BALLAST.CHARGE balance:ann 2 b HOLD", "BALLAST.REFUND b ALL refund-b",
		"BALLAST.HOLD balance:ann 4 c", "GET balance:ann", "BALLAST.CAPTURE c 4 capture", "BALLAST.REFUND c ALL refund-c",
		"QUIT\r\n",
	}, "\r\n"))
	must(t, err)
	answers, err := io.ReadAll(conn)
	must(t, err)
	if strings.Count(string(answers), ":100\r\n") != 3 {
		t.Errorf("each refund should restore the balance of 100:\n%s", answers)
	}
}

func TestTransactionFailsIfItsJobCannotBeLookedUp(t *testing.T) {
	var failsNext atomic.Bool
	hook := func(ctx context.Context, call client.Call, next func(context.Context) error) error {
		if call.Name == "Submit" && call.Operations[1].GetHold() != nil { // the look-up of the job comes next
			failsNext.Store(true)
		} else if call.Name == "GetOperation" && failsNext.Swap(false) {
			return io.ErrUnexpectedEOF
		}
		return next(ctx)
	}
	h := openAt(t, fsm.SupportedVersion, client.WithHook(hook))
	h.want("[10 0 990]", "BALLAST.CHARGE ann 10 job HOLD")
	h.exec("-LOADING Nothing was done", "INCR fee", "BALLAST.HOLD ann 10 job")
	h.want("[990 1000]", "MGET ann fee")
}
