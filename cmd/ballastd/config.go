package main

import (
	"fmt"
	"io"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/server/config"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/node"
)

func configCommand(io stdio) *cobra.Command {
	noun := &cobra.Command{
		Use:   "config",
		Short: "Check or show the configuration",
		Args:  cobra.NoArgs,
		RunE:  func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	noun.AddCommand(configCheckCommand(io), configShowCommand(io))
	return noun
}

func configCheckCommand(io stdio) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "check [--config FILE]",
		Short: "Check the configuration and its certificates",
		Long: "Check whether ballastd run would accept this configuration and its\n" +
			"certificates, and show what changed since the last good run. Exits with 78 if\n" +
			"not, and lists everything that is wrong.",
		Args: cobra.NoArgs,
	}
	load := configFlags(cmd, io)
	cmd.RunE = func(*cobra.Command, []string) error {
		loaded, store, err := check(load)
		if err != nil {
			return err
		}
		if _, err := fmt.Fprintln(io.out, "the configuration is right"); err != nil {
			return failed(err)
		}
		for _, v := range config.UnknownVariables(io.environment) {
			if v.Nearest == "" {
				fmt.Fprintf(io.err, "%s is unknown and ignored\n", v.Name)
			} else {
				fmt.Fprintf(io.err, "%s is unknown and ignored; did you mean %s?\n", v.Name, v.Nearest)
			}
		}
		if err := showDrift(io.out, loaded); err != nil {
			return failed(err)
		}
		if store != nil {
			_, err = fmt.Fprintf(io.out, "certificate: %s, expires %s\n", store.Identity().URI(),
				store.Chain().FirstToEnd().NotAfter.UTC().Format("2006-01-02"))
			return failed(err)
		}
		if loaded.ListenWithoutTLS == "anywhere" {
			_, err = fmt.Fprintln(io.out, "no TLS, and listen_without_tls is anywhere: anyone who can reach this member has full access")
			return failed(err)
		}
		_, err = fmt.Fprintf(io.out, "no TLS: only loopback addresses are served (%s, %s, %s)\n",
			loaded.ClientAddress, loaded.MemberAddress, loaded.OperatorAddress)
		return failed(err)
	}
	return cmd
}

func configShowCommand(io stdio) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "show [--config FILE]",
		Short: "Show every value and where it comes from",
		Args:  cobra.NoArgs,
	}
	load := configFlags(cmd, io)
	cmd.RunE = func(*cobra.Command, []string) error {
		loaded, err := load()
		if err != nil {
			return err
		}
		return failed(showValues(io.out, loaded.Values))
	}
	return cmd
}

// check does everything that run does before it writes to the data directory. It also checks that
// the certificate belongs to that directory's member, and lists the hosts of its addresses.
func check(load func() (*config.Loaded, error)) (*config.Loaded, *tlsauth.Store, error) {
	loaded, err := load()
	if err != nil {
		return nil, nil, err
	}
	store, err := node.OpenTLS(loaded.Config)
	if err != nil || store == nil {
		return loaded, store, err
	}
	// If the identity is unreadable or does not exist yet, run reports that.
	if member, err := datadir.ReadIdentity(loaded.DataDir); err == nil {
		if err := node.CheckIdentity(store, member); err != nil {
			return nil, nil, err
		}
	}
	return loaded, store, node.CheckHosts(store, loaded.Config)
}

// showDrift shows what differs from the last good run, if there was one.
func showDrift(out io.Writer, loaded *config.Loaded) error {
	last, err := datadir.ReadLastRun(loaded.DataDir)
	if err != nil {
		_, err = fmt.Fprintf(out, "what was configured at the last good run cannot be read: %v\n", err)
		return err
	}
	if last.At.IsZero() {
		return nil
	}
	for _, d := range config.Drift(loaded.Values, last.Config, loaded.Planned) {
		_, err = fmt.Fprintf(out, "differs from the last good run (%s): %s was %q, is %q (%s)\n",
			last.At.UTC().Format(time.RFC3339), d.Key, d.Was, d.Text, d.Origin)
		if err != nil {
			return err
		}
	}
	return nil
}

func showValues(out io.Writer, values []config.Value) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "KEY\tVALUE\tORIGIN")
	for _, v := range values {
		text := v.Text
		if text == "" {
			text = "-"
		}
		fmt.Fprintf(table, "%s\t%s\t%s\n", v.Key, text, v.Origin)
	}
	return table.Flush()
}
