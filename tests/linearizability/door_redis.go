package linearizability

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"

	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/tests/linearizability/history"
)

// go-redis would log every connection that a killed member refuses.
func init() { logging.Disable() }

// redisDoor is one member's Redis protocol, through go-redis without its retries.
type redisDoor struct{ client *redis.Client }

func newRedisDoor(address string, dial dialFunc) *redisDoor {
	return &redisDoor{redis.NewClient(&redis.Options{
		Addr: address, MaxRetries: -1, DialerRetries: 1, PoolSize: workers, ContextTimeoutEnabled: true, Protocol: 2, DisableIdentity: true,
		Dialer: dial,
	})}
}

func (d *redisDoor) close() { _ = d.client.Close() }

func (*redisDoor) name() history.Door { return history.Redis }

func (*redisDoor) carries(ops []*ballastv1.Operation) bool {
	return !slices.ContainsFunc(ops, func(op *ballastv1.Operation) bool { return redisCommand(op, "") == nil })
}

// redisCommand returns the command for an operation of the change with this key, or nil if there is
// none. The door derives the ids of a group from its key.
func redisCommand(op *ballastv1.Operation, key string) []any {
	named := func(words ...any) []any { return append(words, key, "ATTEMPT", op.GetAttempt()) }
	withID := func(account string) string { return fmt.Sprintf("%s?id=%s&attempt=%d", account, key, op.GetAttempt()) }
	credit, debit, transfer, hold, capture := op.GetCredit(), op.GetDebit(), op.GetTransfer(), op.GetHold(), op.GetCaptureHold()
	plainCapture := capture != nil && capture.GetCreditAccount() == "" && !capture.GetLast() && !capture.GetOverrun()
	switch {
	case op.GetIfVersion() != 0, op.GetCode() != 0:
	case credit != nil && !credit.GetAlreadyBooked():
		return []any{"INCRBY", withID(credit.GetAccount()), credit.GetAmount()}
	case debit != nil && !debit.GetOverrun():
		return []any{"DECRBY", withID(debit.GetAccount()), debit.GetAmount()}
	case transfer != nil && !transfer.GetSpendGrants():
		return named("BALLAST.TRANSFER", transfer.GetDebitAccount(), transfer.GetCreditAccount(), transfer.GetAmount())
	case hold != nil && !hold.GetNoGrants() && !hold.GetInParts():
		return append(named("BALLAST.HOLD", hold.GetAccount(), hold.GetAmount()), "EX", hold.GetTimeout()/int64(time.Second))
	case plainCapture && capture.GetAmount() == 0:
		return named("BALLAST.CAPTURE", capture.GetHold(), "ALL")
	case plainCapture:
		return named("BALLAST.CAPTURE", capture.GetHold(), capture.GetAmount())
	case op.GetVoidHold() != nil:
		return named("BALLAST.VOID", op.GetVoidHold().GetHold())
	}
	return nil
}

func (d *redisDoor) change(ctx context.Context, call *history.Call) {
	pipeline := d.client.Pipeline()
	if len(call.Operations) > 1 {
		pipeline = d.client.TxPipeline()
	}
	sendCommands(ctx, pipeline, call)
}

func sendCommands(ctx context.Context, pipeline redis.Pipeliner, call *history.Call) {
	ops := call.Operations
	commands := make([]*redis.IntCmd, len(ops))
	for i, op := range ops {
		commands[i] = redis.NewIntCmd(ctx, redisCommand(op, ops[0].GetId())...)
		_ = pipeline.Process(ctx, commands[i]) // only queues it
	}
	_, err := pipeline.Exec(ctx)
	if err == nil {
		call.Outcome = history.Answered
		for _, c := range commands {
			call.Results = append(call.Results,
				&ballastv1.Result{Code: ballastv1.ResultCode_RESULT_CODE_APPLIED, Attempt: ops[0].GetAttempt(), Available: c.Val()})
		}
		return
	}
	call.Error = err.Error()
	word, _, _ := strings.Cut(strings.TrimPrefix(call.Error, "EXECABORT "), " ")
	if word == "INSUFFICIENT" {
		word = "INSUFFICIENT_FUNDS"
	}
	_, answered := errors.AsType[redis.Error](err)
	switch {
	case errors.Is(err, redis.TxFailedErr) && call.Watch != nil:
		call.Outcome, call.Watch.Lost = history.NotDone, true
	case !answered:
		call.Outcome = outcomeOfNetwork(err)
	case word == "LOADING":
		call.Outcome = history.NotDone
	case word == "OUTCOME_UNKNOWN":
		call.Outcome = history.Unknown
	case codeNamed(word) != ballastv1.ResultCode_RESULT_CODE_UNSPECIFIED:
		call.Outcome, call.Error = history.Answered, ""
		call.Results = slices.Repeat([]*ballastv1.Result{{Code: codeNamed(word), Attempt: ops[0].GetAttempt()}}, len(ops))
	default:
		call.Outcome = history.Garbled
	}
}

func (d *redisDoor) read(ctx context.Context, accounts []string) (*history.Read, error) {
	values, err := d.client.MGet(ctx, accounts...).Result()
	if err != nil {
		return nil, err
	}
	read := &history.Read{}
	for i, value := range values {
		if value == nil {
			read.Unknown = append(read.Unknown, accounts[i])
			continue
		}
		available, err := strconv.ParseInt(fmt.Sprint(value), 10, 64)
		if err != nil {
			return nil, err
		}
		read.Accounts = append(read.Accounts, &ballastv1.Account{Id: accounts[i], Available: available})
	}
	return read, nil
}

// watchingDoor sends a change as a transaction that watches its first account.
type watchingDoor struct {
	*redisDoor
	recorder *history.Recorder
	// pause is the time between WATCH and MULTI, in which other callers can change the account.
	pause time.Duration
}

func (d watchingDoor) change(ctx context.Context, call *history.Call) {
	err := d.client.Watch(ctx, func(tx *redis.Tx) error {
		call.Watch = &history.Watch{Start: call.Start, End: d.recorder.Now()}
		time.Sleep(d.pause)
		sendCommands(ctx, tx.TxPipeline(), call)
		return nil
	}, opinfo.IDOf(call.Operations[0], opinfo.Account))
	if err != nil {
		call.Outcome, call.Error = history.NotDone, err.Error()
	}
}
