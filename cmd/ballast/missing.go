package main

import (
	"fmt"

	"github.com/ballastdb/ballast/internal/opinfo"
)

// missingError says that a command has looked something up in vain. The cluster would have refused
// the operation for the same reason, so the user gets that refusal's page.
type missingError struct {
	error
	page string
}

// missingf returns a missingError. result is the name of the refusal, such as "unknown_account".
func missingf(result, format string, args ...any) error {
	return missingError{fmt.Errorf(format, args...), opinfo.RefusalPage(result)}
}
