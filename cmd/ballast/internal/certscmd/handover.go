package certscmd

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/admin/autocerts"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/kube"
	"github.com/ballastdb/ballast/internal/wait"
)

// newCertsHandOverCommand returns the command of the chart's handover pod. Helm cannot ask the
// cluster for its version, so this pod writes into a ConfigMap when the role worker can be used.
func newCertsHandOverCommand(a *cli.App) *cobra.Command {
	var names []string
	cmd := &cobra.Command{
		Use:    "hand-over CONFIGMAP",
		Short:  "For the chart: hand sinks over to the role worker",
		Args:   cli.Args("CONFIGMAP"),
		Hidden: true,
	}
	cmd.RunE = a.Connected(func(ctx context.Context, c *client.Client, args []string) error {
		api, err := kube.InCluster()
		if err != nil {
			return err
		}
		ready := kube.Object{Metadata: kube.Metadata{Name: args[0]}, Data: map[string]string{"ready": "true"}}
		for recorded := false; wait.For(ctx, time.Second) == nil; {
			done, err := autocerts.HandOver(ctx, c, names, func(change string) { a.Note("%s", change) })
			if done && !recorded {
				err = api.Update(ctx, kube.ConfigMaps, ready)
				if recorded = err == nil; recorded {
					a.Note("the cluster version is raised: the next helm upgrade gives the workers one certificate")
				}
			}
			if err != nil && ctx.Err() == nil {
				a.Note("the handover has failed, and is tried again: %v", err)
			}
		}
		return nil
	})
	cmd.Flags().StringSliceVar(&names, "from", nil, "`names` of the certificates that own the sinks")
	return cmd
}
