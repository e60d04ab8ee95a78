package clustercmd

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"time"

	"github.com/ballastdb/ballast/views/doctor"
	"github.com/ballastdb/ballast/workers"
	"github.com/ballastdb/ballast/workers/archiver"
)

// archiverStatuses asks archivers for their status.
func archiverStatuses(ctx context.Context, addresses []string) (archivers []doctor.Archiver) {
	for _, address := range addresses {
		status, err := statusAt[archiver.Status](ctx, address)
		if status.Standby {
			continue
		}
		found := doctor.Archiver{
			Address: address, Lag: time.Duration(status.LagSeconds * float64(time.Second)), Failing: status.Failing,
			Verified: status.Verified, Gap: status.Gap, Unconditional: status.Unconditional, Predecessor: status.Predecessor,
		}
		if err != nil {
			found.Err = err.Error()
		}
		archivers = append(archivers, found)
	}
	return archivers
}

// maxSinkStatus is the longest answer accepted from a sink, in bytes.
const maxSinkStatus = 64 << 10

// sinkStatuses asks sinks for their status.
func sinkStatuses(ctx context.Context, addresses []string) (sinks []doctor.Sink) {
	for _, address := range addresses {
		found := doctor.Sink{Address: address}
		if status, err := statusAt[workers.SinkStatus](ctx, address); err != nil {
			found.Err = err.Error()
		} else if status.Standby && status.Events().Name == "" {
			continue // it does not read the position
		} else {
			found.Behind, found.Heard, found.Waiting, found.LastError = status.Behind(), status.At, status.Waiting, status.LastError
			found.Webhook = status.Webhook.Name
			found.Failed = status.Webhook.Failed
			found.Broker = status.Broker.Name
		}
		sinks = append(sinks, found)
	}
	return sinks
}

// statusAt asks a sink or an archiver for its status.
func statusAt[T any](ctx context.Context, address string) (status T, err error) {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+"/status", nil)
	if err != nil {
		return status, err
	}
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		return status, err
	}
	defer func() { _ = answer.Body.Close() }() // it was only read
	if answer.StatusCode != http.StatusOK {
		return status, errors.New(answer.Status)
	}
	return status, json.NewDecoder(io.LimitReader(answer.Body, maxSinkStatus)).Decode(&status)
}
