package config

import (
	"crypto/x509"
	"errors"
	"net/url"
	"strings"

	"github.com/ballastdb/ballast/internal/loopback"
)

// Login is the company's login, with which staff sign in to the console by OpenID Connect.
type Login struct {
	// Issuer is the provider's URL; empty if there is no login.
	Issuer string
	// ClientID names the console at the provider.
	ClientID string
	// Secret reads the client's secret anew, so its file can be replaced; nil if it has none.
	Secret func() (string, error)
	// Authorities are trusted for the provider's certificate; nil means those of the system.
	Authorities *x509.CertPool
	// Scopes are asked for beside openid; nil means the usual ones that the provider has.
	Scopes []string
	// NameClaim and GroupsClaim are the claims with a person's name and groups.
	NameClaim, GroupsClaim string
	// ReaderGroups and WriterGroups are the groups that get these roles.
	ReaderGroups, WriterGroups []string
}

func loginKeys() []Key {
	return []Key{
		{"oidc_issuer", "", "URL of the OpenID Connect provider that signs staff in to the console, exactly as the provider " +
			"writes it; none: only links do", optional(setIssuer)},
		{"oidc_client_id", "", "the console's client id at that provider", path(func(c *Config) *string { return &c.Login.ClientID })},
		{"oidc_client_secret_file", "", "file with the client's secret, read at each sign-in; " +
			"none: it is a public client", optional(setSecretFile)},
		{"oidc_ca", "", "PEM file of the certificate authorities of the provider; none: those of the system", optional(setLoginAuthorities)},
		{"oidc_reader_groups", "", "groups that may read in the console, " +
			"separated by commas; letter case matters", list(func(c *Config) *[]string { return &c.Login.ReaderGroups })},
		{"oidc_writer_groups", "", "groups that may also make changes in the console, " +
			"separated by commas", list(func(c *Config) *[]string { return &c.Login.WriterGroups })},
		{"oidc_groups_claim", "groups", "claims with a person's groups, " +
			"separated by commas", text(func(c *Config) *string { return &c.Login.GroupsClaim })},
		{"oidc_name_claim", "email", "claim with the name that entries record; choose one that people cannot " +
			"change themselves", text(func(c *Config) *string { return &c.Login.NameClaim })},
		{
			"oidc_scopes", "", "scopes to ask for beside openid, with commas; none: email, profile, and groups if the provider has it",
			list(func(c *Config) *[]string { return &c.Login.Scopes }),
		},
	}
}

func setIssuer(c *Config, v string) error {
	u, err := url.Parse(v)
	if err != nil || u.Host == "" || u.User != nil || u.RawQuery != "" || u.Fragment != "" {
		return errors.New("expected a URL such as https://login.example.com")
	}
	local := loopback.Is(u.Hostname())
	if u.Scheme != "https" && (u.Scheme != "http" || !local) {
		return errors.New("expected https; http is only for a provider on this host")
	}
	c.Login.Issuer = v
	return nil
}

func setSecretFile(c *Config, v string) error {
	c.Login.Secret = func() (string, error) {
		data, err := readLimited(v)
		secret := strings.TrimSpace(strings.TrimPrefix(string(data), "\uFEFF"))
		if err == nil && secret == "" {
			err = errors.New("the file is empty")
		}
		return secret, err
	}
	_, err := c.Login.Secret()
	return err
}

func setLoginAuthorities(c *Config, v string) error {
	data, err := readLimited(v)
	if err != nil {
		return err
	}
	c.Login.Authorities = x509.NewCertPool()
	if !c.Login.Authorities.AppendCertsFromPEM(data) {
		return errors.New("the file has no certificate")
	}
	return nil
}

// list sets a field to the values between commas. It drops empty ones.
func list(field func(*Config) *[]string) func(*Config, string) error {
	return func(c *Config, v string) error {
		for value := range strings.SplitSeq(v, ",") {
			if value = strings.TrimSpace(value); value != "" {
				*field(c) = append(*field(c), value)
			}
		}
		return nil
	}
}

// checkLogin checks that the keys for the login fit together. It allows a member without
// http_address, so that all members can share one configuration.
func checkLogin(c *Config) []string {
	l := c.Login
	hasGroups := len(l.ReaderGroups)+len(l.WriterGroups) > 0
	switch {
	case l.Issuer == "" && l.ClientID == "" && !hasGroups:
		return nil
	case l.Issuer == "" || l.ClientID == "" || !hasGroups:
		return []string{"a login needs oidc_issuer, oidc_client_id, and oidc_reader_groups or oidc_writer_groups: give all three, or none"}
	case !c.TLS():
		return []string{"oidc_issuer is given without TLS, where every caller may do anything: give tls_ca, tls_certificate and tls_key"}
	}
	return nil
}
