// Package carried tells the Redis door which side of a move serves (turn.go), and which ids the
// move has brought from Redis.
//
// A change that a standby has refused may have been applied by Redis afterwards. So the door may
// try the change again only if Ballast would know its id in that case. The mover lists the forms of
// such ids in the id of the operation that ends the standby:
//
//	switch:UUID paid:* seen:*
//
// The list therefore takes effect with the switch, and members and movers of any version accept it.
package carried

import (
	"context"
	"errors"
	"slices"
	"strings"
	"unicode"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/limits"
)

const (
	switchPrefix = "switch:"
	// stopReference marks the stop on the way back, during which Redis does not serve yet.
	stopReference = PhasePrefix + "stopped"
)

// Forms are forms of ids, in which a * stands for any text.
type Forms []string

// SwitchID returns the id for the operation that ends a standby. It leaves out the forms that an id
// cannot hold.
func (f Forms) SwitchID(unique string) string {
	id := switchPrefix + unique
	for _, form := range f {
		unfit := strings.ContainsFunc(form, func(r rune) bool { return r == ' ' || r == unicode.ReplacementChar || !unicode.IsPrint(r) })
		if !unfit && len(id)+1+len(form) <= limits.ID {
			id += " " + form
		}
	}
	return id
}

// Read returns the forms of the switch that has ended a ledger's standby. There are none if Redis
// serves, if the standby has ended in another way, or if the entry of the switch has expired.
func Read(ctx context.Context, c *client.Client, ledger string) (Forms, error) {
	for e, err := range c.Statement(ctx, limits.StandbyAccount(ledger), 0, client.WithPageSize(8)) {
		switch {
		case errors.Is(err, client.ErrExpired):
			return nil, nil
		case err != nil:
			return nil, err
		case e.GetFreeze().GetFrozen() && e.GetReference() != stopReference:
			return nil, nil
		case strings.HasPrefix(e.GetOperationId(), switchPrefix):
			return strings.Split(e.GetOperationId(), " ")[1:], nil
		}
	}
	return nil, nil
}

// Has reports whether an id has one of the forms.
func (f Forms) Has(id string) bool {
	return slices.ContainsFunc(f, func(form string) bool { return matches(form, id) })
}

func matches(form, id string) bool {
	parts := strings.Split(form, "*")
	if len(parts) == 1 {
		return id == form
	}
	rest, fits := strings.CutPrefix(id, parts[0])
	for i := 1; fits && i < len(parts)-1; i++ {
		_, rest, fits = strings.Cut(rest, parts[i])
	}
	return fits && strings.HasSuffix(rest, parts[len(parts)-1])
}
