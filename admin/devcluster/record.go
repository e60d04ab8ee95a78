package devcluster

import (
	"encoding/json"
	jsonv2 "encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"
	"uuid"

	"github.com/ballastdb/ballast/internal/durable"
)

// record is the file DIR/cluster.json of a development cluster:
//
//	{"version": 1, "cluster_id": "<UUID>", "shape": {"port": 7400, "nodes": 3, "non_voters": 0},
//	 "initialised": ["node-1", ...], "bootstrapped": true}
//
// Because of it, a later run never makes anything a second time. If a member was initialised and
// its directory is gone, that is an error. A cluster is bootstrapped only once.
type record struct {
	Version      int       `json:"version"`
	ClusterID    uuid.UUID `json:"cluster_id"`
	Shape        Shape     `json:"shape"`
	Initialised  []string  `json:"initialised"`
	Bootstrapped bool      `json:"bootstrapped"`
	// Clock is the time at which the test clock started, if the cluster has one.
	Clock time.Time `json:"clock,omitzero"`

	path string
}

// Shape is what cannot change after a cluster was made.
type Shape struct {
	// Port is the base of all ports. Member i, counted from 1, serves clients on Port+i, members on
	// Port+10+i and operators on Port+20+i.
	Port int `json:"port"`
	// Nodes is the number of voters. NonVoters is the number of other members.
	Nodes     int `json:"nodes"`
	NonVoters int `json:"non_voters"`
}

const (
	recordVersion = 1
	maxRecordLen  = 64 << 10
)

// loadRecord reads the record in dir, or starts a new one. It does not save the new record.
func loadRecord(dir string, wanted Shape) (*record, error) {
	path := filepath.Join(dir, "cluster.json")
	file, err := os.Open(path)
	if errors.Is(err, os.ErrNotExist) {
		return &record{Version: recordVersion, ClusterID: uuid.New(), Shape: wanted, Initialised: []string{}, path: path}, nil
	}
	if err != nil {
		return nil, err
	}
	defer file.Close()
	data, err := io.ReadAll(io.LimitReader(file, maxRecordLen+1))
	if err != nil {
		return nil, err
	}
	r, err := decodeRecord(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w; restore the original file, or give another --dir", path, err)
	}
	r.path = path
	return r, nil
}

func decodeRecord(data []byte) (*record, error) {
	if len(data) > maxRecordLen {
		return nil, fmt.Errorf("is longer than %d bytes", maxRecordLen)
	}
	var r record
	if err := jsonv2.Unmarshal(data, &r, jsonv2.RejectUnknownMembers(true)); err != nil {
		return nil, fmt.Errorf("the file is not the JSON that ballast dev writes: %w", err)
	}
	switch {
	case r.Version != recordVersion:
		return nil, fmt.Errorf("expected version %d, found %d (from a newer ballast?)", recordVersion, r.Version)
	case r.ClusterID == uuid.Nil():
		return nil, errors.New("has no cluster_id")
	}
	return &r, nil
}

func (r *record) save() error {
	data, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	return durable.WriteFile(r.path, append(data, '\n'), 0o644)
}

func (r *record) initialised(name string) bool { return slices.Contains(r.Initialised, name) }

// agree compares the wanted shape with the one that the cluster was made with.
func (r *record) agree(wanted Shape, dir string) error {
	for _, c := range []struct {
		flag        string
		made, asked int
	}{
		{"port", r.Shape.Port, wanted.Port}, {"nodes", r.Shape.Nodes, wanted.Nodes}, {"non-voters", r.Shape.NonVoters, wanted.NonVoters},
	} {
		if c.made != c.asked {
			return fmt.Errorf("the cluster in %s was made with --%s %d, not %d: leave the flag out, or give another --dir",
				dir, c.flag, c.made, c.asked)
		}
	}
	return nil
}
