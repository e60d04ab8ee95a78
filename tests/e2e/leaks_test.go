package e2e

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/tlsauth"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// prints runs a command that must succeed and match a pattern, and returns its standard output.
func (s *secured) prints(line, pattern string) string {
	s.t.Helper()
	out, errs, code := s.ballast(strings.Fields(line)...)
	if code != 0 || !regexp.MustCompile(pattern).MatchString(out+errs) {
		s.t.Fatalf("%s: exit %d, want %s:\n%s%s", line, code, pattern, out, errs)
	}
	return strings.TrimSpace(out)
}

// as returns a client with a token.
func (w *web) as(token client.Token) *client.Client {
	c, err := client.New(w.cluster.Endpoints(), client.WithToken(w.ca, token), client.WithTimeout(patience))
	must(w.t, err)
	w.t.Cleanup(func() { c.Close() })
	return c
}

func TestALeaversSecretIsFoundAndRevoked(t *testing.T) {
	t.Parallel()
	p, ctx := openPorts(t, 1)
	anna := &secured{t: t, cluster: p.cluster, program: p.line.program, files: p.issue(tlsauth.Operator, "anna")}
	annas := anna.prints("token create deploy --role operator --days 3650", "")
	newest := p.line.prints("token renew deploy", "")
	child, _, err := p.as(client.Token(annas)).Operator().CreateToken(ctx,
		client.TokenTerms{Name: "child", Role: "operator", Expires: time.Now().Add(time.Hour)})
	must(t, err)
	ends := time.Now().UTC().AddDate(0, 0, 3650).Year()
	p.line.prints("token list",
		fmt.Sprintf(`deploy .* in force .* operator on-call\ndeploy .* old secret, in force +%d.* operator anna`, ends))
	p.line.prints("token list -o json", `(?s)"old_secrets".*"operator anna"`)
	if rows := p.line.prints("token list -o csv", `by operator anna`); strings.Count(rows, "\ndeploy,") != 1 {
		t.Errorf("a script must find one row for each token: %s", rows)
	}

	// An older command line sends a secret as a name.
	asName := ballastv1.NewTokenServiceClient(p.grpc(p.member.ClientAddress, p.showing(p.line.files)))
	if _, err := asName.RevokeToken(ctx, &ballastv1.RevokeTokenRequest{Name: annas}); err == nil || strings.Contains(err.Error(), annas) {
		t.Errorf("a secret as a name: %v", err)
	}
	p.line.prints("token revoke "+annas, `(?s)deploy +revoked.*these tokens: child\.`)
	if _, said, _ := p.line.ballast("token", "revoke", string(child[:40])); !strings.Contains(said, "may still work") {
		t.Errorf("a secret that was cut short: %s", said)
	}
	p.line.input = fmt.Sprintf("# leaked\r\nBALLAST_TOKEN=%q\r\n", string(child))
	p.line.prints("token revoke - -o json", `(?s)"child".*"made": \[]`)
	p.line.prints("audit", `(?s)RevokeToken +OK +child.*RevokeToken +OK +deploy`)
	for _, secret := range []string{annas, newest, string(child)} {
		p.want(ctx, p.member, client.Token(secret), 401, "GET", "/v1/ledgers", "", "unknown token")
	}
	must(t, filepath.WalkDir(p.member.Dir, func(path string, file fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(file.Name(), ".log") {
			return err
		}
		content, err := os.ReadFile(path)
		if strings.Contains(string(content), annas) || strings.Contains(string(content), string(child)) {
			t.Errorf("%s has a secret", path)
		}
		return err
	}))
}
