//go:build faults

package node

import (
	"cmp"
	"context"
	"os"
	"strconv"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/internal/faults"
	"github.com/ballastdb/ballast/internal/vfs"
)

// withFaults injects the faults listed in the file that BALLAST_TEST_FAULTS names. Changes to the
// file take effect at once.
func (h Host) withFaults(logger hclog.Logger) Host {
	injector := faults.NewInjector(os.Getenv(faults.EnvFile))
	logger.Warn("this build can inject faults and is for tests only", "file", os.Getenv(faults.EnvFile))
	h.Clock = injector.Now
	h.DiskFree = injector.DiskFree
	h.BeforeLogWrite = injector.BeforeLogWrite
	h.FS = injector.FS(cmp.Or[vfs.FS](h.FS, vfs.OS{}))
	h.dialMember = injector.Dial
	h.damage = func(ctx context.Context, machine *fsm.FSM) { injector.Damage(ctx, machine.Damage) }
	if version, err := strconv.ParseUint(os.Getenv(faults.EnvVersion), 10, 32); err == nil {
		h.FirstVersion = uint32(version)
	}
	return h
}
