package node

import (
	"crypto/tls"
	"crypto/x509"
	"os"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/internal/tlsauth"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// A caller whose token is refused gives up, although the other members would serve it.
func TestABlankMemberSendsTokensElsewhere(t *testing.T) {
	c, dir := withPeers(t)[0], t.TempDir()
	authority, err := pki.NewAuthority(c.ClusterID, pki.DefaultAuthorityLife, time.Now())
	must(t, err)
	must(t, pki.Write(dir, "ca", authority.Pair()))
	id := tlsauth.Identity{Cluster: c.ClusterID, Role: tlsauth.Member, Name: c.Name}
	pair, err := authority.Issue(pki.Request{Identity: id, Hosts: []string{loopback(241), "127.0.0.1"}, Life: pki.DefaultLife}, time.Now())
	must(t, err)
	must(t, pki.Write(dir, "member", pair))
	store, err := tlsauth.Open(tlsauth.Files{CA: dir + "/ca.crt", Certificate: dir + "/member.crt", Key: dir + "/member.key"}, time.Now)
	must(t, err)
	defer startWith(t, c, func(o *Options) { o.TLS = store }).end(t)

	ca, err := os.ReadFile(dir + "/ca.crt")
	must(t, err)
	trust := &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS13}
	trust.RootCAs.AppendCertsFromPEM(ca)
	conn, err := grpc.NewClient(c.ClientAddress, grpc.WithTransportCredentials(credentials.NewTLS(trust)))
	must(t, err)
	defer func() { must(t, conn.Close()) }()
	ctx := metadata.AppendToOutgoingContext(t.Context(), "authorization", "Bearer ballast_secret")
	_, err = ballastv1.NewMoneyServiceClient(conn).ListLedgers(ctx, &ballastv1.ListLedgersRequest{}, grpc.WaitForReady(true))
	if status.Code(err) != codes.Unavailable {
		t.Errorf("a call with a token gets %v", err)
	}
}
