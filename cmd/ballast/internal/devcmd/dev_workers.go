package devcmd

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/ballastdb/ballast/admin/devcluster"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/durable"
	"github.com/ballastdb/ballast/internal/workerkind"
	"github.com/ballastdb/ballast/workers/workersfile"
)

// RunWorkers does what ballast workers run does, with the caller's variables and a state directory.
type RunWorkers func(ctx context.Context, a *cli.App, caller map[string]string, file, state string) error

// companions are what runs beside the members.
type companions struct {
	// topUps asks for the simulated payment processor.
	topUps bool
	// workers is the file of workers, or empty.
	workers    string
	runWorkers RunWorkers
}

// prepare checks the file of workers before a cluster is made. It creates missing secrets, and the
// archive's folder.
func (c companions) prepare(a *cli.App) error {
	if c.workers == "" {
		return nil
	}
	jobs, err := workersfile.Load(c.workers, func(string) string { return "" })
	if err != nil {
		return cli.Usagef("--workers %s: %v", c.workers, err)
	}
	for _, job := range jobs {
		if job.Err != nil {
			return cli.Usagef("--workers %s: [%s]: %v", c.workers, job.Name, job.Err)
		}
		if c.topUps && job.Kind.Name == workerkind.TopUp {
			return cli.Usagef("Give --top-ups or a section [topup], not both. The simulated processor would take top-ups from your handlers.")
		}
	}
	for _, job := range jobs {
		if job.Kind.Name == workerkind.Archiver && filepath.IsAbs(job.Target) {
			if err := os.MkdirAll(job.Target, 0o750); err != nil {
				return err
			}
		}
		if file := job.Flag("secret-file"); file != "" {
			if err := ensureSecret(file); err != nil {
				return err
			}
			a.Note("[%s] signs its requests with the secret in %s", job.Name, file)
		}
	}
	return nil
}

func ensureSecret(file string) error {
	if _, err := os.Lstat(file); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}
	key := make([]byte, 32)
	_, _ = rand.Read(key) // it never fails
	return durable.WriteFile(file, []byte("whsec_"+base64.StdEncoding.EncodeToString(key)+"\n"), 0o600)
}

// awaitEnd runs the workers until ctx ends or the cluster is down. They end before the members, so
// that they can save their positions.
func (c companions) awaitEnd(ctx context.Context, a *cli.App, cluster *devcluster.Cluster, tell func(string)) error {
	if c.workers == "" {
		return cluster.Wait(ctx)
	}
	// The empty values hide the credentials that the shell may have for another cluster.
	caller := map[string]string{
		"BALLAST_ENDPOINTS": strings.Join(cluster.Endpoints(), ","),
		"BALLAST_CA":        "", "BALLAST_CERT": "", "BALLAST_KEY": "", "BALLAST_TOKEN": "", "BALLAST_TOKEN_FILE": "",
	}
	if credentials := cluster.Credentials(); credentials != nil {
		files := credentials.Worker
		caller["BALLAST_CA"], caller["BALLAST_CERT"], caller["BALLAST_KEY"] = files.CA, files.Certificate, files.Key
	}
	state := filepath.Join(cluster.Dir(), "workers")
	stop := programName() + " workers stop SECTION --state " + cli.ShellWord(state)
	tell(fmt.Sprintf("running the workers of %s; to stop one: %s", c.workers, stop))
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return c.runWorkers(ctx, a, caller, c.workers, state) })
	group.Go(func() error { return cluster.Wait(ctx) })
	return group.Wait()
}
