package e2e

import (
	"context"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/internal/workerkind"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// A worker's problem quotes a customer and the processor, and an operator has pasted a secret in
// place of a name. The bundle shows that both happened, and has none of these texts.
func TestBundleHasNoSecretOrCustomersText(t *testing.T) {
	t.Parallel()
	cluster := testcluster.Start(t, testcluster.Options{Members: 1, TLS: true})
	files, err := cluster.Issue(tlsauth.Operator, "me")
	must(t, err)
	// The program is built first, because the worker's report counts only for a short time.
	s := &secured{t: t, cluster: cluster, program: ballastProgram(t), files: files}
	ctx, cancel := context.WithTimeout(t.Context(), 3*patience)
	defer cancel()
	c := dialWith(t, cluster, client.WithTLS(files.CA, files.Certificate, files.Key))
	token, _, err := c.Operator().CreateToken(ctx, client.TokenTerms{Name: "shop", Role: "writer", Expires: time.Now().Add(time.Hour)})
	must(t, err)
	_ = c.Operator().DeleteSink(ctx, string(token)) // the attempt is recorded, whatever its outcome
	_, err = c.ReportWorker(ctx, &ballastv1.ReportWorkerRequest{Kind: workerkind.TopUp, Name: "all", Process: &ballastv1.WorkerProcess{
		Id: "1", Host: "worker-1", Problem: `charge: the handler answered "error": "cus-4711 has no valid card"`,
	}})
	must(t, err)

	file := filepath.Join(t.TempDir(), "bundle.tar.gz")
	if out, errs, code := s.ballast("debug", "bundle", file); code != 0 {
		t.Fatalf("exit %d, %s%s", code, out, errs)
	}
	bundle := s.unpack(file)
	for name, want := range map[string]string{"doctor.txt": "on worker-1 has a problem", "members/node-1/audit.json": "DeleteSink"} {
		if !strings.Contains(bundle[name], want) {
			t.Errorf("%s does not say %q:\n%s", name, want, bundle[name])
		}
	}
	for name, text := range bundle {
		for _, private := range []string{string(token)[:20], "cus-4711", "valid card"} {
			if strings.Contains(text, private) {
				t.Errorf("%s has %q in it", name, private)
			}
		}
	}
}
