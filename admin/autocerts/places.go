package autocerts

import (
	"context"
	"encoding/base64"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/ballastdb/ballast/internal/durable"
	"github.com/ballastdb/ballast/internal/kube"
	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

// Directory is a Place on disk.
type Directory string

func (d Directory) String() string { return string(d) }

// Paths returns where the files of a member or a client are.
func (d Directory) Paths() tlsauth.Files {
	in := func(name string) string { return filepath.Join(string(d), name) }
	return tlsauth.Files{CA: in(authorityFile), Certificate: in(certificateFile), Key: in(keyFile)}
}

// Load implements Place. An empty directory does not count as existing.
func (d Directory) Load(context.Context) (Files, error) {
	var files Files
	for _, name := range []string{authorityFile, authorityKeyFile, certificateFile, keyFile} {
		content, err := pki.ReadFile(filepath.Join(string(d), name))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, err
		}
		if files == nil {
			files = Files{}
		}
		files[name] = content
	}
	return files, nil
}

// Create implements Place.
func (d Directory) Create(_ context.Context, files Files) error {
	path := filepath.Clean(string(d))
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	staged, err := os.MkdirTemp(filepath.Dir(path), ".incomplete-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(staged)
	for name, content := range files {
		if err := durable.WriteFile(filepath.Join(staged, name), content, modeOf(name)); err != nil {
			return err
		}
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) { // only if it is empty
		return err
	}
	return durable.Rename(staged, path)
}

// Replace implements Place.
func (d Directory) Replace(_ context.Context, name string, content []byte) error {
	return durable.ReplaceFile(filepath.Join(string(d), name), content, modeOf(name))
}

func modeOf(name string) fs.FileMode {
	if filepath.Ext(name) == ".key" {
		return 0o600
	}
	return 0o644
}

// Secret is a Place in Kubernetes. No Helm release owns it, so it outlives an uninstall.
type Secret struct {
	Client *kube.Client
	Name   string
}

func (s Secret) String() string { return "the Secret " + s.Name }

// Load implements Place.
func (s Secret) Load(ctx context.Context) (Files, error) {
	secret, err := s.Client.Get(ctx, kube.Secrets, s.Name)
	if errors.Is(err, kube.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	files := Files{}
	for name, encoded := range secret.Data {
		if files[name], err = base64.StdEncoding.DecodeString(encoded); err != nil {
			return nil, err
		}
	}
	return files, nil
}

// Create implements Place.
func (s Secret) Create(ctx context.Context, files Files) error {
	secret := kube.Object{
		Metadata: kube.Metadata{Name: s.Name, Labels: map[string]string{"app.kubernetes.io/managed-by": "ballast"}},
		Data:     map[string]string{},
	}
	if files[certificateFile] != nil {
		secret.Type = "kubernetes.io/tls"
	}
	for name, content := range files {
		secret.Data[name] = base64.StdEncoding.EncodeToString(content)
	}
	return s.Client.Create(ctx, kube.Secrets, secret)
}

// Replace implements Place.
func (s Secret) Replace(ctx context.Context, name string, content []byte) error {
	return s.Client.Update(ctx, kube.Secrets, kube.Object{
		Metadata: kube.Metadata{Name: s.Name},
		Data:     map[string]string{name: base64.StdEncoding.EncodeToString(content)},
	})
}
