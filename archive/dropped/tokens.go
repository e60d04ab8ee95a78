package dropped

import (
	"context"
	"slices"
	"time"

	"github.com/ballastdb/ballast/archive/oldhistory"
	"github.com/ballastdb/ballast/internal/callername"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Tokens names the tokens about which the cluster and the end of the old history differ.
type Tokens struct {
	// Revoked are back in the cluster, although the old history had revoked them, or had cut their
	// secret short.
	Revoked []string
	// Off wait for a confirmation or a new secret. The source shows no revocation of them. Tokens
	// that have expired, and the console's sessions, are left out.
	Off []string
	// Lost were made after the restored moment.
	Lost []string
	// Renewed got a further secret after the restored moment, which the cluster does not know.
	Renewed []string
}

// Tokens compares the tokens, which have no entries. It needs the role operator. If the state at
// the old history's end is not known, it finds only those that are off.
func (l *Loss) Tokens(ctx context.Context) (t Tokens, err error) {
	live, err := l.client.Operator().Tokens(ctx)
	if err != nil {
		return t, err
	}
	_, hasTestClock, err := l.client.Clock(ctx)
	if err != nil {
		return t, err
	}
	// The old cluster may have run on beside this one. It never knew a token that was made here.
	parted := l.StateTime
	if i := slices.IndexFunc(l.Old.Steps, func(s oldhistory.Step) bool { return !s.Unreadable() }); i >= 0 {
		parted = min(parted, l.Old.Steps[i].Entry.GetLogTime())
	}
	for _, token := range live {
		newest, kept := l.oldSecret(token.GetName(), token.GetCreated(), token.GetExpires())
		for _, secret := range token.GetSecrets() { // a confirmation would switch all of them on
			_, found := l.oldSecret(token.GetName(), secret.GetCreated(), secret.GetExpires())
			kept = kept && found
		}
		if kept && newest.Replaced {
			t.Renewed = append(t.Renewed, token.GetName())
		}
		// A token is dated by the time of day, so its date says nothing beside a test clock.
		wasKnown := token.GetCreated() <= parted || hasTestClock && token.GetUnconfirmed()
		switch {
		case !kept && wasKnown && !l.Old.Damage.EndUnknown:
			t.Revoked = append(t.Revoked, token.GetName())
		case token.GetUnconfirmed() && isInUse(token):
			t.Off = append(t.Off, token.GetName())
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

// oldSecret finds a secret of a token at the old history's end, with the same life.
func (l *Loss) oldSecret(name string, created, expires int64) (oldhistory.Token, bool) {
	for _, old := range l.Old.Tokens {
		if old.Name == name && old.Created == created && old.Expires == expires {
			return old, true
		}
	}
	return oldhistory.Token{}, false
}

func isInUse(token *ballastv1.Token) bool {
	isSession := callername.UserOfToken(token.GetName()) != token.GetName()
	return !isSession && token.GetExpires() > time.Now().UnixNano()
}
