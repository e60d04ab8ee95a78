package dropped

import (
	"context"
	"slices"

	"github.com/ballastdb/ballast/archive/oldhistory"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Tokens names the tokens about which the cluster and the end of the old history differ.
type Tokens struct {
	// Revoked are back in the cluster, although the old history had revoked them.
	Revoked []string
	// Valid are off in the cluster, and were valid at the end of the old history.
	Valid []string
	// Lost were made after the restored moment.
	Lost []string
}

// Tokens compares the tokens, which have no entries. It needs the role operator.
func (l *Loss) Tokens(ctx context.Context) (t Tokens, err error) {
	live, err := l.client.Operator().Tokens(ctx)
	if err != nil {
		return t, err
	}
	// The old cluster may have run on beside this one. It never knew a token that was made here.
	parted := l.Old.Time
	if len(l.Old.Steps) > 0 {
		parted = l.Old.Steps[0].Entry.GetLogTime()
	}
	for _, token := range live {
		switch kept := slices.Contains(l.Old.Tokens, oldhistory.Token{Name: token.GetName(), Created: token.GetCreated()}); {
		case !kept && token.GetCreated() <= parted:
			t.Revoked = append(t.Revoked, token.GetName())
		case kept && token.GetUnconfirmed():
			t.Valid = append(t.Valid, token.GetName())
		}
	}
	for _, old := range l.Old.Tokens {
		if !slices.ContainsFunc(live, func(token *ballastv1.Token) bool { return token.GetName() == old.Name }) {
			t.Lost = append(t.Lost, old.Name)
		}
	}
	return t, nil
}
