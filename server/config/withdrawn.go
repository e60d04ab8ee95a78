package config

import (
	"slices"

	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/server/config/keyinfo"
)

// WithdrawnKey is the key that lists the withdrawn certificates.
const WithdrawnKey = keyinfo.Withdrawn

func setWithdrawn(c *Config, v string) (err error) {
	c.Withdrawn, err = tlsauth.ParseWithdrawn(v)
	return err
}

// staysWithdrawn reports whether a list of withdrawn certificates has all of an earlier list.
func staysWithdrawn(earlier, present string) bool {
	was, _ := tlsauth.ParseWithdrawn(earlier) // both have passed Load
	is, _ := tlsauth.ParseWithdrawn(present)
	return !slices.ContainsFunc(was, func(id tlsauth.Identity) bool { return !is.Has(id) })
}
