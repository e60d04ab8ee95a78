package dropped

import (
	"context"
	"slices"

	"github.com/ballastdb/ballast/archive/oldhistory"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Tokens names the tokens about which the cluster and the end of the old history differ.
type Tokens struct {
	// Revoked are back in the cluster, although the old history had revoked them, or had cut their
	// secret short.
	Revoked []string
	// Valid are off in the cluster, and were valid at the end of the old history.
	Valid []string
	// Lost were made after the restored moment.
	Lost []string
	// Renewed got a further secret after the restored moment, which the cluster does not know.
	Renewed []string
}

// Tokens compares the tokens, which have no entries. It needs the role operator. If the state at
// the old history's end is not known, it finds no difference.
func (l *Loss) Tokens(ctx context.Context) (t Tokens, err error) {
	if l.Old.Damage.EndUnknown {
		return t, nil
	}
	live, err := l.client.Operator().Tokens(ctx)
	if err != nil {
		return t, err
	}
	// The old cluster may have run on beside this one. It never knew a token that was made here.
	parted := l.Old.Time
	if i := slices.IndexFunc(l.Old.Steps, func(s oldhistory.Step) bool { return !s.Unreadable() }); i >= 0 {
		parted = l.Old.Steps[i].Entry.GetLogTime()
	}
	for _, token := range live {
		at := slices.IndexFunc(l.Old.Tokens, func(old oldhistory.Token) bool {
			return old.Name == token.GetName() && old.Created == token.GetCreated() && old.Expires == token.GetExpires()
		})
		kept := at >= 0
		if kept && l.Old.Tokens[at].Replaced {
			t.Renewed = append(t.Renewed, token.GetName())
		}
		switch {
		case !kept && token.GetCreated() <= parted:
			t.Revoked = append(t.Revoked, token.GetName())
		case kept && token.GetUnconfirmed():
			t.Valid = append(t.Valid, token.GetName())
		}
	}
	for _, old := range l.Old.Tokens {
		exists := slices.ContainsFunc(live, func(token *ballastv1.Token) bool { return token.GetName() == old.Name })
		if !old.Replaced && (!exists || slices.Contains(t.Revoked, old.Name)) {
			t.Lost = append(t.Lost, old.Name)
		}
	}
	slices.Sort(t.Lost)
	return t, nil
}
