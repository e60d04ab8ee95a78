package redismove

import (
	"context"

	"github.com/ballastdb/ballast/doors/redis/carried"
)

// Programs ask both sides for the turn (carried.Turn), and follow the highest that they have heard.
// With S for the turn of the last record before a switch:
//
//	state                          Ballast says   Redis says   programs use
//	following, rehearsing          S              S or less    Redis
//	fenced, before "go"            S              S            Redis, which refuses
//	switched, stopped, finished    S+1            S+1          Ballast
//	Redis has gone back in time    S+1            S or less    Ballast
//	gone back without Ballast      S+1, or down   S+2          Redis
//	settling, following again      a later S      S+2 or more  Redis
//	Redis has forgotten that       a later S      S+1 or less  neither, if they have heard S+1

// turn returns the turn that Ballast has recorded. Any goroutine may call it.
func (m *mover) turn() carried.Turn { return carried.Turn(m.recordedTurn.Load()) }

// advanceTurn notes the turn after a record. It asks Ballast only where writes are not stopped.
func (m *mover) advanceTurn(ctx context.Context, from, to Phase) (err error) {
	turn := m.turn()
	switch {
	case from != notBegun && (to.copiesToRedis() || to == Finished):
		turn = turn.Ballast()
	case from.copiesToRedis():
		turn = turn.Redis()
	default:
		err = m.retry(ctx, func() (err error) {
			turn, err = carried.ReadTurn(ctx, m.client, m.Ledger)
			return err
		})
	}
	if err == nil {
		m.recordedTurn.Store(int64(turn))
	}
	return err
}

// hasLeft reports whether a server records that an operator has gone back without Ballast. A record
// from before the last switch does not count: it has come back with old data. One without a turn
// is that of release 0.14.0.
func (m *mover) hasLeft(s moveState) bool {
	turn := m.turn()
	return s.Left && (s.Turn == 0 || s.Turn >= turn || !turn.IsBallast())
}
