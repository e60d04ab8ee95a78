package tlsauth

import "fmt"

// Role is what the owner of a certificate may do. Writer includes Reader, and Operator includes
// every other role of a client but Charger. Worker includes Reader and Archiver. Member, Archiver
// and Charger include no other role.
type Role int

// Roles.
const (
	// NoRole is the zero value. No caller has this role.
	NoRole Role = iota
	// Reader reads balances, statements and the status.
	Reader
	// Writer also moves money and makes accounts.
	Writer
	// Operator also changes the cluster: members, leadership, settings.
	Operator
	// Member is a member of the cluster.
	Member
	// Archiver copies the cluster's data to an archive, and can do nothing else.
	Archiver
	// Charger reads balances, and makes and refunds charges. server/access lists what that takes.
	Charger
	// Worker does what all kinds of workers need: it reads, archives, and leases and settles
	// top-ups. It moves no other money.
	Worker
)

// WorkersOwner is the owner of the sinks that belong to the role Worker, and so to every host's
// workers. No certificate or token has this name.
const WorkersOwner = "role:worker"

// String returns the role's name in certificates.
func (r Role) String() string {
	switch r {
	case Reader:
		return "reader"
	case Writer:
		return "writer"
	case Operator:
		return "operator"
	case Member:
		return "member"
	case Archiver:
		return "archiver"
	case Charger:
		return "charger"
	case Worker:
		return "worker"
	}
	return "nobody"
}

// ParseRole parses a role's name.
func ParseRole(name string) (Role, error) {
	for _, r := range []Role{Reader, Writer, Operator, Member, Archiver, Charger, Worker} {
		if r.String() == name {
			return r, nil
		}
	}
	return NoRole, fmt.Errorf("expected a role: reader, charger, writer, operator, worker, archiver or member; found %.40q", name)
}

// Includes reports whether this role may do everything that the role least may do.
func (r Role) Includes(least Role) bool {
	switch {
	case r == Worker:
		return least == Worker || least == Reader || least == Archiver
	case least == Archiver || least == Worker:
		return r == least || r == Operator
	case r == Member || least == Member || r == Archiver || r == Charger:
		return r == least
	}
	return least != NoRole && r >= least
}
