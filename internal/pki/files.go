package pki

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/ballastdb/ballast/internal/durable"
)

const (
	certificateMode = 0o644
	keyMode         = 0o600
	// maxFile limits how much of a file is read.
	maxFile = 1 << 20
)

// Paths returns the file names of a pair: NAME.crt and NAME.key.
func Paths(dir, name string) (certificate, key string) {
	return filepath.Join(dir, name+".crt"), filepath.Join(dir, name+".key")
}

// Write writes the two files of a pair and fsyncs them. Only the owner may read the key. If either
// file exists, it refuses.
func Write(dir, name string, pair Pair) error {
	certificate, key := Paths(dir, name)
	for _, path := range []string{certificate, key} {
		if _, err := os.Lstat(path); !errors.Is(err, os.ErrNotExist) {
			if err == nil {
				err = fmt.Errorf("%s exists and is not overwritten: use another directory, or run ballast certs renew", path)
			}
			return err
		}
	}
	if err := create(key, pair.Key, keyMode); err != nil {
		return err
	}
	if err := create(certificate, pair.Certificate, certificateMode); err != nil {
		return errors.Join(err, os.Remove(key))
	}
	return durable.SyncDir(dir)
}

// create makes a new file. The file must not exist.
func create(path string, data []byte, mode os.FileMode) error {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, mode)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return errors.Join(err, os.Remove(path))
	}
	return nil
}

// Read reads the two files of a pair.
func Read(certificate, key string) (pair Pair, err error) {
	if pair.Certificate, err = ReadFile(certificate); err != nil {
		return Pair{}, err
	}
	pair.Key, err = ReadFile(key)
	return pair, err
}

// ReadFile reads a file with certificates or a key, of at most 1 MiB.
func ReadFile(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	data, err := io.ReadAll(io.LimitReader(f, maxFile+1))
	if err = errors.Join(err, f.Close()); err != nil {
		return nil, err
	}
	if len(data) > maxFile {
		return nil, fmt.Errorf("%s: larger than %d bytes", path, maxFile)
	}
	return data, nil
}

// Replace atomically replaces a certificate file with the renewed certificate.
func Replace(certificate string, pair Pair) error {
	return durable.ReplaceFile(certificate, pair.Certificate, certificateMode)
}
