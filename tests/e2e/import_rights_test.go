package e2e

import (
	"context"
	"os/exec"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/migrate/importer"
)

func TestImportNeedsOnlyTheRightsForItsRows(t *testing.T) {
	t.Parallel()
	program := ballastProgram(t)
	w := openWebOn(t, testcluster.Start(t, testcluster.Options{Members: 1, TLS: true}))
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	writer, charger := w.token(ctx, "shop", "writer", "usd"), w.token(ctx, "gate", "charger", "usd")
	const denied = "the role writer"
	for _, step := range []struct {
		token            client.Token
		row, flags, want string
	}{
		{writer, "i1,bob,credit,5", "--create-accounts --dry-run", `"applied": 1`},
		{writer, "i1,bob,credit,5", "--create-accounts", `"applied": 1`},
		{writer, "i1,bob,credit,5", "", `"already_applied": 1`},
		{charger, "i2,bob,debit,1", "--dry-run", `"applied": 1`},
		{charger, "i2,bob,debit,1", "", `"applied": 1`},
		{charger, "i3,bob,credit,1", "--dry-run", "needs the role writer"},
		{charger, "i3,bob,credit,1", "", denied},
		{w.token(ctx, "audit", "reader", "usd"), "i3,bob,credit,1", "--dry-run", "cannot tell which rows would be refused"},
	} {
		cmd := exec.CommandContext(ctx, program, strings.Fields("import - --ledger usd --unit 1 -o json "+step.flags)...)
		cmd.Dir, cmd.Stdin = t.TempDir(), strings.NewReader("id,account,kind,amount\n"+step.row+"\n")
		cmd.Env = append(cmd.Environ(),
			"BALLAST_ENDPOINTS="+strings.Join(w.cluster.Endpoints(), ","), "BALLAST_CA="+w.ca, "BALLAST_TOKEN="+string(step.token))
		out, err := cmd.CombinedOutput()
		if (err != nil) != (step.want == denied) || !strings.Contains(string(out), step.want) || strings.Contains(string(out), "unavailable") {
			t.Errorf("%s %s: %v: want %q in:\n%s", step.row, step.flags, err, step.want, out)
		}
	}
	// An import asks an idle cluster for its time.
	_, err := importer.ClientStore{Client: dialWith(t, w.cluster, client.WithToken(w.ca, charger))}.Time(ctx)
	must(t, err)
}
