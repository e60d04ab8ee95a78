package archivecmd

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/archive/dropped"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/topup"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/cmd/internal/durationflag"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/timetext"
)

const maxLookupRate = 10_000

// lookupFlags say how ballast dropped apply asks the processor.
type lookupFlags struct {
	flags    *pflag.FlagSet
	rate     int
	patience time.Duration
}

func (f *lookupFlags) register(flags *pflag.FlagSet) {
	f.flags = flags
	flags.IntVar(&f.rate, "lookup-rate", 20, "make at most this `number` of look-ups a second")
	durationflag.Var(flags, &f.patience, "lookup-patience", 90*time.Second, "stop if no look-up has succeeded for this long")
}

func (f *lookupFlags) check() error {
	if f.rate < 1 || f.rate > maxLookupRate || f.patience < 0 {
		return cli.Usagef("--lookup-rate must be 1 to %d, and --lookup-patience must not be negative.", maxLookupRate)
	}
	return nil
}

// apply applies a loss. The processor's answers are kept until all look-ups have one.
func (f *lookupFlags) apply(ctx context.Context, a *cli.App, c *client.Client, loss *dropped.Loss, processor topup.Processor) (err error) {
	if processor == nil || len(loss.Old.Cards) == 0 {
		return loss.Apply(ctx, processor)
	}
	own, err := ownHistory(ctx, c)
	if err != nil {
		return err
	}
	var kept io.ReadWriter = &bytes.Buffer{}
	file, err := openAnswers(fmt.Sprintln(own, loss.Old.Time, f.flags.Lookup("processor").Value))
	if err != nil {
		a.Note("The processor's answers cannot be saved, so another run would ask for all of them again: %v", err)
	} else {
		kept = file
		defer func() {
			err = errors.Join(err, file.Close())
			if err == nil && loss.LookedUp {
				err = os.Remove(file.Name())
			} else {
				a.Note("The next run goes on with the answers in %s.", file.Name())
			}
		}()
	}
	lookups, err := dropped.NewLookups(processor, f.rate, kept)
	if err != nil {
		return err
	}
	if n := len(loss.Cards()); n > 0 {
		a.Note("Looking up the top-ups of %s, at most %d a second (--lookup-rate).", render.Count(n, "account", "accounts"), f.rate)
	}
	if n := lookups.Answered(); n > 0 {
		a.Note("An earlier run has got %s.", render.Count(n, "answer", "answers"))
	}
	loss.Patience = f.patience
	return loss.Apply(ctx, lookups)
}

// openAnswers opens the file of one cluster, old history and processor.
func openAnswers(key string) (*os.File, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return nil, err
	}
	dir := filepath.Join(cache, "ballast")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	name := fmt.Sprintf("lookups-%.12x", sha256.Sum256([]byte(key)))
	return os.OpenFile(filepath.Join(dir, name), os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600)
}

// noteLookups says which card payments may still be missing.
func noteLookups(a *cli.App, loss *dropped.Loss, hasProcessor bool) {
	switch {
	case len(loss.Cards()) == 0:
		return
	case !hasProcessor:
		a.Note("Cards may have been charged after that time too: add --processor to look those top-ups up.")
	case loss.LookedUp:
		a.Note("The next top-ups of each policy were looked up. If a policy was set or changed after that time, its top-ups cannot be " +
			"found this way.")
	}
	if len(loss.Unsearched) > 0 {
		a.Note("CHECK the processor for charges after %s of these accounts, whose next top-ups have unknown ids: %s.",
			timetext.Format(loss.Old.Time), firstOf(loss.Unsearched))
	}
}
