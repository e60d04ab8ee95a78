package compare

import (
	"context"
	"strings"

	"github.com/redis/go-redis/v9"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// redisTarget calls a member over the Redis protocol. Each operation is a command with an id, and
// the commands of a call share a pipeline.
type redisTarget struct{ *redis.Client }

// Submit counts operations as refused if too little was available.
func (t redisTarget) Submit(ctx context.Context, ops []*ballastv1.Operation) (refused int, err error) {
	pipe := t.Pipeline()
	for _, op := range ops {
		switch id := client.NewID(); k := op.GetKind().(type) {
		case *ballastv1.Operation_Credit:
			pipe.IncrBy(ctx, k.Credit.GetAccount()+"?id="+id, k.Credit.GetAmount())
		case *ballastv1.Operation_Debit:
			pipe.DecrBy(ctx, k.Debit.GetAccount()+"?id="+id, k.Debit.GetAmount())
		case *ballastv1.Operation_Transfer:
			pipe.Do(ctx, "BALLAST.TRANSFER", k.Transfer.GetDebitAccount(), k.Transfer.GetCreditAccount(), k.Transfer.GetAmount(), id)
		}
	}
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
