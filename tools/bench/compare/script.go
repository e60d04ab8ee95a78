package compare

import (
	"context"
	"errors"
	"os/exec"
	"slices"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/admin/workload"
	"github.com/ballastdb/ballast/tools/bench/driver"
	"github.com/ballastdb/ballast/tools/bench/peers"
)

const scriptHelp = `Starts Ballast and Redis as compare does, and runs a program that measures them. The program finds
Ballast in BALLAST_URL, BALLAST_CA and BALLAST_TOKEN, and Redis in REDIS_URL and REDIS_CA. The token
is for the empty ledger "` + workload.Ledger + `", which has six decimals.`

// Script returns the command that gives servers to the benchmarks of other languages.
func Script() *cobra.Command {
	cmd := &cobra.Command{
		Use: "script -- PROGRAM [ARG...]", Short: "Run another language's benchmark beside Redis", Long: scriptHelp, Args: cobra.MinimumNArgs(1),
	}
	return driver.Command(cmd, 1, func(ctx context.Context, r *driver.Run, args []string) error {
		c, err := r.StartCluster(ctx, r.Programs[0], driver.Shape{Voters: 3, Doors: true, TLS: true})
		if err != nil {
			return err
		}
		if err := c.Open(ctx, driver.Accounts{}); err != nil {
			return err
		}
		redis, err := peers.StartRedisWithTLS(ctx, r, driver.Accounts{})
		if err != nil {
			return err
		}
		program := exec.CommandContext(ctx, args[0], args[1:]...)
		program.Env = slices.Concat(program.Environ(), c.Access.EnvFor(c.Members), redis.Env())
		program.Stdout = cmd.OutOrStdout()
		program.Stderr = cmd.ErrOrStderr()
		return errors.Join(program.Run(), redis.Verify(ctx), c.Equal(ctx))
	})
}
