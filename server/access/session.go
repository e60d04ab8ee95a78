package access

import (
	"time"

	"github.com/ballastdb/ballast/fsm/tokens"
	"github.com/ballastdb/ballast/internal/callername"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

// IsSession reports whether a token is that of a browser, from the company's login or a link.
func IsSession(t tokens.Token) bool {
	role := tlsauth.Role(t.Role)
	if callername.UserOfToken(t.Name) != t.Name {
		return role != tlsauth.Operator
	}
	// Only a reader's link names no user. A program's token may have a name like console-frontend
	// too, but it lasts a day or longer, unless a renewal has cut it short.
	isBrief := time.Duration(t.Expires-t.Created) < 2*callername.SessionTime && !t.Replaced
	return role == tlsauth.Reader && isBrief && callername.LooksLikeSession(t.Name)
}
