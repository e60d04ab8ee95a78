package forming

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/ballastdb/ballast/internal/kube"
)

// A permit keeps the one fact that tells a cluster's first day from the loss of all its volumes:
// whether the cluster was ever formed.
//
// A permit is a file or a Kubernetes ConfigMap that exists and is empty. Spending it writes a
// Record into it, once. A permit that is missing, unreadable or not empty never allows forming, and
// making it again (touch, helm upgrade) does not empty it.
//
// With the permit "operator", ballast cluster form keeps that fact, away from the hosts.

// ErrPermitMissing says that the permit does not exist.
var ErrPermitMissing = errors.New("it does not exist")

// PermitRecord is what a spent permit contains, as one line of JSON.
type PermitRecord struct {
	// At is when it was spent, by the clock of By. It is only for people.
	At time.Time `json:"at"`
	// ClusterID is the cluster's UUID, and By the server id of the member that spent it.
	ClusterID string `json:"cluster_id"`
	By        string `json:"by"`
	// Founders has the server ids of the first voters, so that exactly these can continue after a
	// crash. It is empty if the cluster existed before the permit was spent.
	Founders []string `json:"founders,omitempty"`
}

// permitStore is where a permit is kept.
type permitStore interface {
	// read returns the content.
	read(ctx context.Context) (string, error)
	// writeIfEmpty stores content durably unless there is some already, in one atomic step. It
	// returns the content that is there afterwards.
	writeIfEmpty(ctx context.Context, content string) (string, error)
}

// Permit allows forming a cluster once. Its methods may be called from several goroutines and
// processes.
type Permit struct {
	location string
	store    permitStore
}

// ParsePermit returns the permit at "file:/PATH", "configmap:NAME" or "operator". It does not look
// at it.
func ParsePermit(location string) (*Permit, error) {
	switch kind, name, _ := strings.Cut(location, ":"); {
	case kind == "file" && filepath.IsAbs(name):
		return &Permit{location, permitFile(filepath.Clean(name))}, nil
	case kind == "configmap" && objectName.MatchString(name):
		return &Permit{location, &configMap{name: name, connect: kube.InCluster}}, nil
	case location == "operator":
		return &Permit{location, &granted{}}, nil
	}
	return nil, errors.New("expected file:/PATH with an absolute path, or configmap:NAME, or operator")
}

// String returns the permit's location.
func (p *Permit) String() string { return p.location }

// Inside reports whether the permit is a file in the directory dir or below it.
func (p *Permit) Inside(dir string) bool {
	path, isFile := p.store.(permitFile)
	root, err := filepath.Abs(dir)
	if !isFile || err != nil {
		return false
	}
	below, err := filepath.Rel(root, string(path))
	return err == nil && filepath.IsLocal(below)
}

// Read returns the record of a spent permit, or nil if it is not spent.
func (p *Permit) Read(ctx context.Context) (*PermitRecord, error) {
	content, err := p.store.read(ctx)
	if err == nil && content == "" {
		return nil, nil
	}
	return p.decode(content, err)
}

// Spend writes r into the permit, unless it is spent already. It returns the record that the permit
// has afterwards, which may be another one. After an error, r may or may not be in it.
func (p *Permit) Spend(ctx context.Context, r PermitRecord) (*PermitRecord, error) {
	line, err := json.Marshal(r)
	if err != nil {
		return nil, err
	}
	return p.decode(p.store.writeIfEmpty(ctx, string(line)+"\n"))
}

func (p *Permit) decode(content string, err error) (*PermitRecord, error) {
	if err != nil {
		return nil, fmt.Errorf("the permit %s cannot be used: %w", p, err)
	}
	var r PermitRecord
	if err := json.Unmarshal([]byte(content), &r); err != nil || r.ClusterID == "" {
		return nil, fmt.Errorf("the permit %s counts as spent, because it is not empty: it contains %.40q", p, content)
	}
	return &r, nil
}
