// Package keyinfo says when the keys of a member's configuration take effect, and marks the files
// of a plan. It imports nothing of the server, so tools that configure members can use it.
package keyinfo

import "strings"

// The keys that a running member applies.
const (
	// LogLevel is applied at SIGHUP.
	LogLevel = "log_level"
	// Withdrawn lists the withdrawn certificates.
	Withdrawn = "withdrawn_certificates"
)

var (
	// Reloaded are the keys whose values take effect without a restart.
	Reloaded = []string{LogLevel, Withdrawn}
	// ReloadedFiles are the keys that name files which a running member reads again.
	ReloadedFiles = []string{"tls_ca", "tls_certificate", "tls_key", "http_tls_certificate", "http_tls_key", "oidc_client_secret_file"}
	// StartFiles are the keys that name files which a member reads only at its start.
	StartFiles = []string{"redis_scripts", "oidc_ca"}
	// Own are the keys that members cannot share.
	Own = []string{
		"data_dir", "client_address", "member_address", "operator_address", "http_address", "advertise_host", "listen_host",
		"tls_ca", "tls_certificate", "tls_key", "peers", "permit", "name",
	}
)

// GrantsRights reports whether a key's value decides what callers may do.
func GrantsRights(key string) bool {
	return strings.HasPrefix(key, "oidc_") || key == "redis_plain_writes"
}
