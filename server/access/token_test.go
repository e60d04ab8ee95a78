package access_test

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/server/access"
)

// knownTokens has a token for each client role, with the role's name as its secret.
func knownTokens(secret string) (access.Bearer, error) {
	role, err := tlsauth.ParseRole(secret)
	if err != nil || role == tlsauth.Member {
		return access.Bearer{}, errors.New("this token is " + secret)
	}
	return access.Bearer{Role: role, Name: access.TokenName + "x"}, nil
}

// Every call with every kind of token is answered as the rules say, and a refused token gives no
// access.
func TestWhoMayCallWhatByToken(t *testing.T) {
	c := newCluster(t)
	address := c.serve()
	rules := access.Rules()
	roots := x509.NewCertPool()
	roots.AddCert(c.store(tlsauth.Reader).Authorities()[0])
	for _, secret := range []string{"reader", "writer", "operator", "revoked", "expired", "malformed"} {
		conn, err := grpc.NewClient("passthrough:///"+address, grpc.WithPerRPCCredentials(client.Token(secret)),
			grpc.WithTransportCredentials(credentials.NewTLS(&tls.Config{RootCAs: roots, ServerName: "127.0.0.1", MinVersion: tls.VersionTLS13})))
		c.must(err)
		t.Cleanup(func() { conn.Close() })
		for _, method := range described() {
			s := status.Convert(call(t, conn, method))
			code, says := codes.PermissionDenied, "the token x has the role "+secret
			switch of, err := knownTokens(secret); {
			case err != nil:
				code, says = codes.Unauthenticated, "this token is "+secret
			case rules[method].Allows(of.Role):
				code, says = codes.Aborted, "reached by "+secret+" token:x"
			}
			if s.Code() != code || !strings.Contains(s.Message(), says) {
				t.Errorf("%s with the token %s: %v, want %v and %q", method, secret, s, code, says)
			}
		}
	}
}
