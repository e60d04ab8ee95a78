package tlsauth

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"uuid"

	"github.com/ballastdb/ballast/internal/callername"
	"github.com/ballastdb/ballast/internal/callfailures"
)

// Withdrawn lists identities whose certificates are refused. An identity without a cluster stands
// for that role and name in any cluster.
type Withdrawn []Identity

// ParseWithdrawn reads identities with commas between them. Each is ROLE/NAME, or a whole URI.
func ParseWithdrawn(text string) (list Withdrawn, err error) {
	for item := range strings.SplitSeq(text, ",") {
		item = strings.TrimSpace(item)
		if item == "" {
			continue
		}
		id, err := parseIdentity(item)
		if err != nil {
			return nil, fmt.Errorf("expected ROLE/NAME, such as operator/anna, found %.200q: %w", item, err)
		}
		list = append(list, id)
	}
	return list, nil
}

func parseIdentity(text string) (id Identity, err error) {
	if u, err := url.Parse(text); err == nil && u.Scheme == scheme {
		return parseURI(u)
	}
	role, name, _ := strings.Cut(text, "/")
	if id.Role, err = ParseRole(role); err != nil {
		return Identity{}, err
	}
	id.Name = name
	return id, CheckName(name)
}

// Has reports whether an identity is in the list.
func (w Withdrawn) Has(id Identity) bool {
	return slices.ContainsFunc(w, func(listed Identity) bool {
		return listed.Role == id.Role && listed.Name == id.Name && (listed.Cluster == uuid.Nil() || listed.Cluster == id.Cluster)
	})
}

// Withdraw replaces the list of withdrawn identities, and closes their open connections in both
// directions. It returns the number of those connections.
func (s *Store) Withdraw(list Withdrawn) (closed int) {
	s.withdrawn.Store(&list)
	ending := s.connections.of(list.Has)
	for _, c := range ending {
		_ = c.Conn.Close() // its owner sees the end, and closes it too
	}
	return len(ending)
}

// Withdrawn returns the withdrawn identities.
func (s *Store) Withdrawn() Withdrawn {
	if list := s.withdrawn.Load(); list != nil {
		return *list
	}
	return nil
}

// CheckWithdrawn returns an error if an identity is withdrawn.
func (s *Store) CheckWithdrawn(id Identity) error {
	if !s.Withdrawn().Has(id) {
		return nil
	}
	return &callfailures.Error{
		Cause: callfailures.CertificateWithdrawn, Caller: callername.OfCertificate(id.Name),
		Err: fmt.Errorf("certificate of %s: withdrawn by an operator (withdrawn_certificates): use a certificate with another name", id),
	}
}
