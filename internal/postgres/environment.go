package postgres

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/url"
	"os"
	"regexp"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/ballastdb/ballast/internal/outbound"
)

// Environment returns the value of a variable for one worker of a process, which the driver cannot
// see. nil is the environment of the process.
type Environment func(name string) string

// variables has the key in a connection string for each variable that the driver reads.
var variables = map[string]string{
	"PGHOST": "host", "PGPORT": "port", "PGDATABASE": "dbname", "PGUSER": "user", "PGPASSWORD": "password", "PGPASSFILE": "passfile",
	"PGAPPNAME": "application_name", "PGCONNECT_TIMEOUT": "connect_timeout", "PGTARGETSESSIONATTRS": "target_session_attrs",
	"PGSSLMODE": "sslmode", "PGSSLKEY": "sslkey", "PGSSLCERT": "sslcert", "PGSSLCERTMODE": "sslcertmode", "PGSSLSNI": "sslsni",
	"PGSSLROOTCERT": "sslrootcert", "PGSSLPASSWORD": "sslpassword", "PGSSLNEGOTIATION": "sslnegotiation",
	"PGSERVICE": "service", "PGSERVICEFILE": "servicefile", "PGTZ": "timezone", "PGOPTIONS": "options",
	"PGMINPROTOCOLVERSION": "min_protocol_version", "PGMAXPROTOCOLVERSION": "max_protocol_version",
	"PGCHANNELBINDING": "channel_binding", "PGREQUIREAUTH": "require_auth",
}

var (
	// connectURL splits a URL as libpq does. net/url refuses a list of hosts.
	connectURL   = regexp.MustCompile(`^(postgres(?:ql)?://(?:([^@/:]*)(?::([^@/]*))?@)?([^/?]*)(?:/([^?]*))?)(?:\?(.*))?$`)
	portOfHost   = regexp.MustCompile(`:\d+$|,`)
	namesService = regexp.MustCompile(`(^|[\s?&])service\s*=`)
)

// Setting returns key=value in the syntax of a connection string, which may be a URL.
func Setting(connect, key, value string) string {
	if connectURL.MatchString(connect) {
		return key + "=" + strings.ReplaceAll(url.QueryEscape(value), "+", "%20")
	}
	return key + "='" + strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(value) + "'"
}

// Check refuses a variable that would override a service file. In the environment of a process,
// the service file would win. Passwords are allowed, because their place is outside that file.
func (env Environment) Check(connect string) error {
	if env("PGSERVICE") == "" && !namesService.MatchString(connect) {
		return nil
	}
	for name := range variables {
		if env.own(name) != "" && !strings.HasPrefix(name, "PGSERVICE") && !strings.Contains(name, "PASS") {
			return fmt.Errorf("%s cannot be combined with a service: put that setting into the service file", name)
		}
	}
	return nil
}

// own returns a variable unless the driver finds the same value by itself.
func (env Environment) own(name string) string {
	if env(name) == os.Getenv(name) {
		return ""
	}
	return env(name)
}

// complete puts the variables before the settings of a connection string, so that its settings win.
func (env Environment) complete(connect string) string {
	var given map[string]bool
	parts := connectURL.FindStringSubmatch(connect)
	if parts != nil {
		given = map[string]bool{
			"user": parts[2] != "", "password": parts[3] != "", "dbname": parts[5] != "",
			"host": parts[4] != "" && parts[4][0] != ':', "port": portOfHost.MatchString(parts[4]),
		}
	}
	var settings []string
	for name, key := range variables {
		if value := env.own(name); value != "" && !given[key] {
			settings = append(settings, Setting(connect, key, value))
		}
	}
	switch {
	case settings == nil:
		return connect
	case parts == nil:
		return strings.Join(append(settings, connect), " ")
	case parts[6] != "":
		settings = append(settings, parts[6])
	}
	return parts[1] + "?" + strings.Join(settings, "&")
}

func (env Environment) parse(connect string) (*pgx.ConnConfig, error) {
	if env == nil {
		return pgx.ParseConfig(connect)
	}
	config, err := pgx.ParseConfig(env.complete(connect))
	if invalid, is := errors.AsType[*pgconn.ParseConfigError](err); is {
		invalid.ConnString = connect // without the password
	}
	if err != nil {
		return nil, err
	}
	roots, err := outbound.Roots(env)
	if err != nil || roots == nil {
		return config, err
	}
	trust(config.TLSConfig, config.Host, roots)
	for _, other := range config.Fallbacks {
		trust(other.TLSConfig, other.Host, roots)
	}
	return config, nil
}

// trust puts roots in the place of the machine's authorities.
func trust(config *tls.Config, host string, roots *x509.CertPool) {
	machine, _ := x509.SystemCertPool() // nil if there are none
	if config == nil || config.RootCAs != nil && !config.RootCAs.Equal(machine) {
		return
	}
	if config.RootCAs == nil && config.VerifyPeerCertificate != nil {
		// With the machine's authorities, sslmode=verify-ca checks the name too.
		config.InsecureSkipVerify, config.ServerName = false, host
	}
	config.RootCAs = roots
}
