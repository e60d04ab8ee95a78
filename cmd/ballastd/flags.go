package main

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/internal/spelling"
	"github.com/ballastdb/ballast/server/config"
	"github.com/ballastdb/ballast/server/datadir"
)

// configFlags gives a command the flags of the configuration. load reads the configuration, and may
// be called repeatedly.
func configFlags(cmd *cobra.Command, io stdio) (load func() (*config.Loaded, error)) {
	var file string
	cmd.Flags().StringVar(&file, "config", "", "configuration file in TOML (default: $"+config.FileVariable+")")
	for _, key := range config.Keys() {
		// The default is in the help text and not in the flag, because a flag that was not given
		// must not override other sources.
		help := key.Help
		if key.Default != "" {
			help += " (default " + key.Default + ")"
		}
		cmd.Flags().String(key.Flag(), "", help)
	}
	return func() (*config.Loaded, error) {
		return config.Load(config.Input{File: file, Flags: given(cmd.Flags()), LookupEnv: io.lookupEnv})
	}
}

// given returns the flags on the command line, by the name of their key.
func given(flags *pflag.FlagSet) map[string]string {
	values := map[string]string{}
	for _, key := range config.Keys() {
		if f := flags.Lookup(key.Flag()); f.Changed {
			values[key.Name] = f.Value.String()
		}
	}
	return values
}

// startedWith makes the commands in a refusal fit this installation. They name the configuration
// file, if that names the data directory, and the member's operator address.
func startedWith(loaded *config.Loaded, err error) error {
	var refused *datadir.RefusedError
	if !errors.As(err, &refused) {
		return err
	}
	file := ""
	for _, v := range loaded.Values {
		if path, ok := strings.CutPrefix(v.Origin, "file "); ok && v.Key == "data_dir" {
			file = path
		}
	}
	refused.StartedWith(file, loaded.OperatorAddress)
	return err
}

// flagError suggests a flag instead of a misspelt one.
func flagError(cmd *cobra.Command, err error) error {
	var unknown *pflag.NotExistError
	if !errors.As(err, &unknown) {
		return err
	}
	if near := spelling.Flags(unknown.GetSpecifiedName(), cmd.Flags()); near != nil {
		return fmt.Errorf("%w. Did you mean %s?", err, strings.Join(near, " or "))
	}
	return err
}
