package datadir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/ballastdb/ballast/internal/durable"
)

// hostsName is the file with the IP addresses of the members' host names, for a start without DNS.
const hostsName = "hosts"

const hostsVersion = 1

type hostsRecord struct {
	Hosts map[string][]string `json:"hosts"`
}

// ReadHosts returns the last known IP addresses by host name; none if they were never written. It
// needs no lock, because a paused member listens without holding its directory.
func ReadHosts(dir string) (map[string][]string, error) {
	data, err := readRecord(filepath.Join(dir, hostsName))
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	r, err := decodeJSON[hostsRecord](hostsName, hostsVersion, data)
	return r.Hosts, err
}

// WriteHosts replaces the IP addresses durably.
func (d *Dir) WriteHosts(hosts map[string][]string) error {
	data, err := encodeJSON(hostsName, hostsVersion, hostsRecord{hosts})
	if err != nil {
		return err
	}
	if len(data) > maxRecord {
		return fmt.Errorf("%d host names take %d bytes, but the limit is %d", len(hosts), len(data), maxRecord)
	}
	return durable.WriteFile(filepath.Join(d.root, hostsName), data, fileMode)
}
