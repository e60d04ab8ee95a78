package cli

import (
	"net/http"

	"github.com/ballastdb/ballast/workers"
)

// ServeStatus serves a worker's status at the address of --status-address, until stop is called.
func ServeStatus(address string, handler http.Handler) (stop func(), err error) {
	if stop, err = workers.Serve(address, handler); err != nil {
		return nil, Usagef("--status-address: %v", err)
	}
	return stop, nil
}
