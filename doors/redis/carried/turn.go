package carried

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/limits"
)

// PhasePrefix begins the reference of each entry that records how far a move is.
const PhasePrefix = "redis move: "

// Turn says which side of a move serves: Redis if it is even, and Ballast if it is odd. 0 says
// nothing. Each handover raises it, so a program that keeps the highest turn cannot be misled by a
// side that has gone back in time.
//
// It is made from a time, because sequence numbers start again after a restore. It stays below
// 2^53, so that JavaScript reads it exactly.
type Turn int64

// RedisTurnAt returns the turn that gives Redis the money at a time.
func RedisTurnAt(t time.Time) Turn { return Turn(2 * t.UnixMicro()) }

// IsBallast reports whether Ballast serves.
func (t Turn) IsBallast() bool { return t%2 == 1 }

// Ballast returns the first turn from t on in which Ballast serves.
func (t Turn) Ballast() Turn { return t | 1 }

// Redis returns the first turn from t on in which Redis serves.
func (t Turn) Redis() Turn { return t + t%2 }

// ReadTurn returns the turn that a ledger has recorded. It does not change while Ballast serves,
// however often a mover records that again, so Redis can always raise it without asking Ballast.
// If the record before the switch has expired, it is Ballast's lowest turn.
func ReadTurn(ctx context.Context, c *client.Client, ledger string) (Turn, error) {
	var switched Turn
	for e, err := range c.Statement(ctx, limits.StandbyAccount(ledger), 0, client.WithPageSize(8)) {
		switch {
		case errors.Is(err, client.ErrExpired):
			return switched, nil
		case err != nil:
			return 0, err
		case !strings.HasPrefix(e.GetReference(), PhasePrefix):
		case e.GetFreeze().GetFrozen() && e.GetReference() != stopReference:
			return RedisTurnAt(time.Unix(0, e.GetLogTime())) + switched, nil
		default:
			switched = 1
		}
	}
	return switched, nil
}
