package workers

import (
	"encoding/json"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// Metric is one number of a status S. It is a counter if its name ends in _total.
type Metric[S any] struct {
	Name, Help string
	Value      func(S) float64
}

// Handler answers /status as JSON, and /metrics for Prometheus. Each metric's name gets the prefix.
func Handler[S any](status func() S, prefix string, metrics []Metric[S]) http.Handler {
	registry := prometheus.NewRegistry()
	for _, m := range metrics {
		options := prometheus.Opts{Name: prefix + m.Name, Help: m.Help}
		value := func() float64 { return m.Value(status()) }
		if strings.HasSuffix(m.Name, "_total") {
			registry.MustRegister(prometheus.NewCounterFunc(prometheus.CounterOpts(options), value))
		} else {
			registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts(options), value))
		}
	}
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{}))
	mux.HandleFunc("GET /status", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(status()) // the caller may have left
	})
	return mux
}

// Serve serves a handler at an address until stop is called. An empty address serves nothing.
func Serve(address string, handler http.Handler) (stop func(), err error) {
	if address == "" {
		return func() {}, nil
	}
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return nil, err
	}
	server := &http.Server{Handler: handler, ReadTimeout: 10 * time.Second, WriteTimeout: 10 * time.Second, MaxHeaderBytes: 8 << 10}
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(listener) }) // ends with Close
	return func() {
		_ = server.Close() // nothing depends on it
		serving.Wait()
	}, nil
}

// OneIf returns the value of a metric that is a condition.
func OneIf(condition bool) float64 {
	if condition {
		return 1
	}
	return 0
}
