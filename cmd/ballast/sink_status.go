package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"sync"

	"github.com/ballastdb/ballast/cmd/ballast/internal/sink"
	"github.com/ballastdb/ballast/internal/doctor"
)

// maxSinkStatus is the longest answer accepted from a sink, in bytes.
const maxSinkStatus = 64 << 10

// serveSight serves the status of a sink. done stops that.
func serveSight(config *sink.Config, address string) (done func(), err error) {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return nil, usagef("--status-address: %v", err)
	}
	var sight sink.Sight
	sight.Watch(config)
	var serving sync.WaitGroup
	serving.Go(func() { _ = sight.Serve(listener) }) // ends with the listener
	return func() {
		_ = listener.Close() // nothing depends on it
		serving.Wait()
	}, nil
}

// lookAtSinks asks sinks for their status.
func lookAtSinks(ctx context.Context, addresses []string) (sinks []doctor.Sink) {
	for _, address := range addresses {
		found := doctor.Sink{Address: address}
		if status, err := sinkStatus(ctx, address); err != nil {
			found.Err = err.Error()
		} else {
			found.Behind, found.Heard, found.Waiting, found.LastError = status.Behind(), status.At, status.Waiting, status.LastError
		}
		sinks = append(sinks, found)
	}
	return sinks
}

func sinkStatus(ctx context.Context, address string) (status sink.Status, err error) {
	ctx, cancel := context.WithTimeout(ctx, lookTimeout)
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
