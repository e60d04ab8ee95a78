package compare

import (
	"cmp"
	"context"
	"strings"

	"github.com/redis/go-redis/v9"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// redisTarget calls a member over the Redis protocol. Each operation is a command with an id, and
// the commands of a call share a pipeline.
type redisTarget struct{ *redis.Client }

// Submit counts operations as refused if too little was available.
func (t redisTarget) Submit(ctx context.Context, ops []*ballastv1.Operation) (refused int, err error) {
	pipe := t.Pipeline()
	for _, op := range ops {
		switch id := idOf(op); k := op.GetKind().(type) {
		case *ballastv1.Operation_Credit:
			pipe.IncrBy(ctx, k.Credit.GetAccount()+"?id="+id, k.Credit.GetAmount())
		case *ballastv1.Operation_Debit:
			pipe.DecrBy(ctx, k.Debit.GetAccount()+"?id="+id, k.Debit.GetAmount())
		case *ballastv1.Operation_Transfer:
			pipe.Do(ctx, "BALLAST.TRANSFER", k.Transfer.GetDebitAccount(), k.Transfer.GetCreditAccount(), k.Transfer.GetAmount(), id)
		}
	}
	return run(ctx, pipe)
}

// SubmitDecimals sends credits and debits as INCRBYFLOAT, for which the door needs each account's
// scale.
func (t redisTarget) SubmitDecimals(ctx context.Context, ops []*ballastv1.Operation) (refused int, err error) {
	const scale = 6 // of workload.Ledger
	pipe := t.Pipeline()
	for _, op := range ops {
		account := cmp.Or(op.GetCredit().GetAccount(), op.GetDebit().GetAccount())
		units := op.GetCredit().GetAmount() - op.GetDebit().GetAmount()
		pipe.Do(ctx, "INCRBYFLOAT", account+"?id="+idOf(op), amount.Format(units, scale))
	}
	return run(ctx, pipe)
}

func idOf(op *ballastv1.Operation) string {
	if op.GetId() != "" {
		return op.GetId()
	}
	return client.NewID()
}

// run sends the commands of a pipeline, and counts the refusals for lack of money.
func run(ctx context.Context, pipe redis.Pipeliner) (refused int, err error) {
	answers, _ := pipe.Exec(ctx) // its error is the first one of theirs
	for _, answer := range answers {
		switch err := answer.Err(); {
		case err == nil:
		case strings.HasPrefix(err.Error(), "INSUFFICIENT "):
			refused++
		default:
			return refused, err
		}
	}
	return refused, nil
}
