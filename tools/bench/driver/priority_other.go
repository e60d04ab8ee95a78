//go:build !linux

package driver

import "errors"

// Demote needs Linux.
func Demote(int) error { return errors.New("this benchmark needs Linux") }
