package archivecmd

import (
	"cmp"
	"os"

	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/admin/clusterplan"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/workers/pgsink"
)

// followPlan adds the plan's sources and its processor to the flags, and returns a client for the
// plan's cluster, whatever the shell has set.
func (f *finisher) followPlan(flags *pflag.FlagSet) (*client.Client, error) {
	if err := cli.Excludes(flags, "plan", "endpoints", "ca", "cert", "key"); err != nil {
		return nil, err
	}
	plan, err := clusterplan.Read(f.plan)
	if err != nil {
		return nil, cli.Usagef("--plan: %v", err)
	}
	recovery, err := plan.Recovery(f.plan)
	if err != nil {
		return nil, cli.Usagef("--plan: %v", err)
	}
	for name, value := range recovery.Env { // ballastd inherits them
		if err := os.Setenv(name, value); err != nil {
			return nil, err
		}
	}
	f.source.plannedArchive = recovery.Archive.Target
	f.source.identities = append(f.source.identities, recovery.IdentityFiles...)
	if recovery.Database != "" && !f.noTables {
		f.source.plannedTables = []pgsink.Config{{Connect: recovery.Database, Schema: cmp.Or(recovery.Schema, pgsink.DefaultSchema)}}
	}
	if !flags.Changed("processor") && !f.noLookups {
		for name, value := range recovery.Processor {
			if err := flags.Set(name, value); err != nil {
				return nil, err
			}
		}
	}
	return plan.Connect(f.plan, client.WithTimeout(f.a.Timeout))
}
