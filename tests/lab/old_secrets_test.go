//go:build lab

package lab

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// oldSecrets has a use for each secret in a copy of the plan, and for the tokens that came with it.
type oldSecrets struct {
	co   *company
	uses map[string]secretUse
}

// secretUse tries a secret. refusal matches the errors which show that the secret was rejected.
type secretUse struct {
	try     func(context.Context) error
	refusal string
}

// copyPlan copies the plan, makes a certificate and a token with the copy, and opens connections.
func (co *company) copyPlan() *oldSecrets {
	l := co.l
	l.t.Helper()
	s := &oldSecrets{co: co, uses: map[string]secretUse{}}
	l.work(`cp -a plan copy; cp shop/token copy/gateway.token; . copy/operator/env
ballast certs issue --ca-dir copy/authority --out copy/issued --client anybody --role operator
ballast token create forgotten --role operator > copy/forgotten.token`)
	for key := range strings.FieldsSeq(l.work("find copy -name '*.key' ! -name ca.key")) {
		s.addCertificate(key)
	}
	for _, file := range []string{"copy/gateway.token", "copy/forgotten.token"} {
		s.addToken(file)
	}
	s.addDatabase(os.Getenv("DB_PASSWORD"))
	s.addScript("the bucket's key",
		`eval export $(sed -n 's/^ *\(AWS_[A-Z_]*\) = /\1=/p' copy/node-1/workers/workers.toml); ballast archive list s3://ballast/bank`,
		`(?i)access key|denied`)
	s.addScript("the archive's identity", co.archive("verify")+" --identity first.agekey", `(?i)identit|encrypted`)
	for _, worker := range []string{"topup", "webhook"} {
		s.addScript("the signing secret of "+worker, "grep -qFf copy/secrets/"+worker+" shop/"+worker+" plan/*/workers/"+worker+
			"/secret || { echo unknown secret; exit 1; }", "unknown secret")
	}
	return s
}

// addCertificate keeps a connection to each member open, because those outlast a new authority.
func (s *oldSecrets) addCertificate(key string) {
	l := s.co.l
	l.t.Helper()
	pair, err := tls.LoadX509KeyPair(l.file(strings.TrimSuffix(key, ".key")+".crt"), l.file(key))
	must(l.t, err)
	config := &tls.Config{
		InsecureSkipVerify:   true, // only the member's decision counts
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &pair, nil },
	}
	for _, h := range l.hosts {
		conn, err := grpc.NewClient("passthrough:///"+h.address+":7421", grpc.WithTransportCredentials(credentials.NewTLS(config)))
		must(l.t, err)
		l.t.Cleanup(func() { must(l.t, conn.Close()) })
		s.uses[key+" at "+h.name] = secretUse{refusal: "certificate", try: func(ctx context.Context) error {
			conn.ResetConnectBackoff()
			_, err := ballastv1.NewOperatorServiceClient(conn).Status(ctx, &ballastv1.StatusRequest{})
			return err
		}}
	}
}

func (s *oldSecrets) addToken(file string) {
	l := s.co.l
	s.uses[file] = secretUse{refusal: `(?i)token`, try: func(ctx context.Context) error {
		c, err := client.New([]string{allMembers}, client.WithTokenFile(l.file("shop/ca.crt"), l.file(file)))
		must(l.t, err)
		defer c.Close()
		_, err = c.Ledgers(ctx)
		return err
	}}
}

func (s *oldSecrets) addDatabase(password string) {
	l := s.co.l
	l.t.Helper()
	config, err := pgx.ParseConfig("host=" + gateway + " dbname=billing user=ballast")
	must(l.t, err)
	config.Password = password
	session, err := pgx.ConnectConfig(l.ctx(), config)
	must(l.t, err)
	l.t.Cleanup(func() { _ = session.Close(context.Background()) })
	s.uses["an open session of PostgreSQL"] = secretUse{refusal: "terminating connection|closed", try: session.Ping}
	s.uses["PostgreSQL's password"] = secretUse{refusal: "password authentication failed", try: func(ctx context.Context) error {
		conn, err := pgx.ConnectConfig(ctx, config)
		if err != nil {
			return err
		}
		return conn.Close(ctx)
	}}
}

func (s *oldSecrets) addScript(name, script, refusal string) {
	s.uses[name] = secretUse{refusal: refusal, try: func(ctx context.Context) error {
		if out, err := s.co.l.shell(ctx, script).CombinedOutput(); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	}}
}

// check waits until every secret works, or until every secret is rejected.
func (s *oldSecrets) check(works bool) {
	l := s.co.l
	l.t.Helper()
	for _, name := range slices.Sorted(maps.Keys(s.uses)) {
		use := s.uses[name]
		var outcome error
		l.until(fmt.Sprintf("%s works: %v", name, works), func(ctx context.Context) error {
			switch outcome = use.try(ctx); {
			case works:
				return outcome
			case outcome == nil:
				return errors.New("it still works")
			case !regexp.MustCompile(use.refusal).MatchString(outcome.Error()):
				return outcome
			}
			return nil
		})
		if !works {
			l.t.Logf("%s: %v", name, outcome)
		}
	}
	l.t.Logf("all %d uses of the old secrets work: %v", len(s.uses), works)
}
