package datadir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/ballastdb/ballast/internal/durable"
)

// peersName is the file with the other members' addresses. A member needs it when it can read
// nothing else.
const peersName = "peers"

const peersVersion = 1

// Peer is another member, as last known.
type Peer struct {
	// ID is its raft server id. Address is where other members reach it.
	ID      string `json:"id"`
	Address string `json:"address"`
}

type peersRecord struct {
	Peers []Peer `json:"peers"`
}

func encodePeers(peers []Peer) ([]byte, error) {
	return encodeJSON("peers", peersVersion, peersRecord{peers})
}

func decodePeers(data []byte) ([]Peer, error) {
	r, err := decodeJSON[peersRecord]("peers", peersVersion, data)
	return r.Peers, err
}

// Peers returns the other members as last known; none if they were never written. A damaged note is
// an error.
func (d *Dir) Peers() ([]Peer, error) {
	path := filepath.Join(d.root, peersName)
	data, err := readRecord(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	peers, err := decodePeers(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w; the file is rewritten once the member has started", path, err)
	}
	return peers, nil
}

// WritePeers replaces the note durably.
func (d *Dir) WritePeers(peers []Peer) error {
	data, err := encodePeers(peers)
	if err != nil {
		return err
	}
	if len(data) > maxRecord {
		return fmt.Errorf("the list of %d members takes %d bytes, but the limit is %d", len(peers), len(data), maxRecord)
	}
	return durable.WriteFile(filepath.Join(d.root, peersName), data, fileMode)
}
