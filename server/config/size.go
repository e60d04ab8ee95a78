package config

import (
	"errors"

	"github.com/ballastdb/ballast/internal/quantity"
	"github.com/ballastdb/ballast/internal/resources"
)

// size parses a number of bytes, with or without a unit, or "auto".
func size(field func(*Config) *int64) func(*Config, string) error {
	return func(c *Config, v string) error {
		if v == "auto" {
			*field(c) = resources.Auto
			return nil
		}
		n, err := quantity.ParseSize(v)
		if err != nil {
			return errors.New("expected auto, 0, or a size in whole KiB, MiB, GiB or TiB up to 1024TiB, such as 512MiB")
		}
		*field(c) = int64(n)
		return nil
	}
}
