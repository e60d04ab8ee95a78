package redis

import (
	"github.com/ballastdb/ballast/doors/redis/carried"
	"github.com/ballastdb/ballast/internal/limits"
)

// knownTurn is the last answer to BALLAST.TURN, and the newest entry of its standby account.
// Programs ask several times a second, and an account costs less to read than its history.
type knownTurn struct {
	entry uint64
	turn  carried.Turn
}

// moveTurn answers BALLAST.TURN, which says whether Redis or Ballast serves a ledger's balances.
func moveTurn(c *session, args []string) reply {
	ctx, id := c.callContext(), limits.StandbyAccount(args[0])
	found, err := c.accounts(ctx, []string{id})
	switch {
	case err != nil:
		return explain(err)
	case found[id] == nil:
		return failure("ERR No move from Redis has begun for the ledger %.80q, or this token may not read the whole ledger", args[0])
	}
	if entry := found[id].GetLastSequence(); entry != c.moveTurn.entry {
		turn, err := carried.ReadTurn(ctx, c.caller.Client, args[0])
		if err != nil {
			return explain(err)
		}
		c.moveTurn = knownTurn{entry, turn}
	}
	return number(int64(c.moveTurn.turn))
}
