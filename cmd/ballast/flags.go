package main

import (
	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// optionIf returns an option if its flag is set, and otherwise one that does nothing.
func optionIf(set bool, option client.OpOption) client.OpOption {
	if set {
		return option
	}
	return func(*ballastv1.Operation) {}
}

// Descriptions of flags that several commands have.
const (
	spendGrantsHelp = "let grants pay too; their credit becomes cash that can be paid out"
	ignoreHoldsHelp = "count held money as available, so that a hold alone does not cross the threshold"
)
