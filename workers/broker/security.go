package broker

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/internal/loopback"
	"github.com/ballastdb/ballast/internal/pki"
)

// Security says how a sink protects its connection, and how it logs in. The files are read for each
// new connection, so a secret can be replaced without a restart.
type Security struct {
	// TLS is implied by CA and Certificate. Without CA, the machine's authorities are trusted.
	TLS                  bool
	CA, Certificate, Key string
	// Roots, if set, take the place of the machine's authorities.
	Roots *x509.CertPool
	// AllowPlaintext allows a connection without TLS to another machine.
	AllowPlaintext     bool
	User, PasswordFile string
}

func (s *Security) usesTLS() bool { return s.TLS || s.CA != "" || s.Certificate != "" }

// Check returns an error unless the settings are complete, and safe for these hosts.
func (s *Security) Check(hosts ...string) error {
	isRemote := func(host string) bool { return !loopback.Is(host) }
	switch {
	case (s.User == "") != (s.PasswordFile == ""):
		return errors.New("give both --user and --password-file, or neither")
	case (s.Certificate == "") != (s.Key == ""):
		return errors.New("give both --broker-cert and --broker-key, or neither")
	case !s.usesTLS() && !s.AllowPlaintext && slices.ContainsFunc(hosts, isRemote):
		return errors.New("without TLS, messages can be read and changed in transit: add --tls, or --allow-plaintext if you " +
			"trust the network")
	}
	return nil
}

// Load reads the files. The configuration is nil without TLS.
func (s *Security) Load() (config *tls.Config, password string, err error) {
	if s.PasswordFile != "" {
		if password, err = ReadSecret("--password-file", s.PasswordFile); err != nil {
			return nil, "", err
		}
	}
	if !s.usesTLS() {
		return nil, password, nil
	}
	config = &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: s.Roots}
	if s.CA != "" {
		text, err := pki.ReadFile(s.CA)
		if err != nil {
			return nil, "", Refusef("--broker-ca: %w", err)
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(text) {
			return nil, "", Refusef("--broker-ca: %s has no certificate in PEM", s.CA)
		}
	}
	if s.Certificate != "" {
		pair, err := tls.LoadX509KeyPair(s.Certificate, s.Key)
		if err != nil {
			return nil, "", Refusef("--broker-cert and --broker-key: %w", err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, password, nil
}

// ReadSecret reads the file that a flag names, without its last line break. Its error leaves the
// name out, in case somebody gave the secret in its place.
func ReadSecret(flag, file string) (string, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return "", Refusef("%s: the file cannot be read: %w", flag, errors.Unwrap(err))
	}
	return strings.TrimRight(string(text), "\r\n"), nil
}

// ExplainDial describes a failure to connect that is not specific to one kind of broker.
func ExplainDial(err error) error {
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	_, plain := errors.AsType[tls.RecordHeaderError](err)
	failure, _ := errors.AsType[*net.OpError](err)
	switch {
	case untrusted:
		return Refusef("the broker's certificate is not trusted: check the address and --broker-ca: %w", err)
	case plain:
		return Refusef("the broker does not use TLS at this address: %w", err)
	case failure != nil && failure.Op == "remote error": // crypto/tls has no type for a peer's alert
		return Refusef("the broker refused the TLS connection: check --broker-cert: %w", err)
	}
	return fmt.Errorf("the broker cannot be reached: %w", err)
}
