package archive

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"filippo.io/age"
)

// Keys encrypt and decrypt what objects say about money. The zero value does neither. The archiver
// gets only public keys, so it cannot read what it wrote.
type Keys struct {
	public      []string
	recipients  []age.Recipient
	fingerprint string
	identities  []age.Identity
}

// EncryptTo returns keys that encrypt for the owners of these public keys of age.
func EncryptTo(public []string) (Keys, error) {
	if len(public) == 0 {
		return Keys{}, nil
	}
	public = slices.Compact(slices.Sorted(slices.Values(public)))
	lines := strings.Join(public, "\n")
	//nolint:staticcheck // its replacement refuses the X25519 keys of existing archives, and of Debian's age-keygen
	recipients, err := age.ParseRecipients(strings.NewReader(lines))
	if err != nil { // its text could quote a secret key that was given by mistake
		return Keys{}, errors.New("expected an age public key, which begins with age1: create one with age-keygen")
	}
	if _, err := age.Encrypt(io.Discard, recipients...); err != nil {
		return Keys{}, err
	}
	sum := sha256.Sum256([]byte(lines))
	return Keys{public: public, recipients: recipients, fingerprint: hex.EncodeToString(sum[:8])}, nil
}

// DecryptWith returns keys that decrypt with the secret keys in these files of age-keygen.
func DecryptWith(files []string) (k Keys, err error) {
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return Keys{}, err
		}
		identities, err := age.ParseIdentities(bytes.NewReader(text))
		if err != nil {
			return Keys{}, fmt.Errorf("%s: expected secret keys as age-keygen writes them: %w", file, err)
		}
		k.identities = append(k.identities, identities...)
	}
	return k, nil
}

// Recipients returns the public keys, sorted.
func (k Keys) Recipients() []string { return k.public }

// Fingerprint identifies the set of public keys. It is empty if nothing is encrypted.
func (k Keys) Fingerprint() string { return k.fingerprint }

func (k Keys) encrypt(plain []byte) ([]byte, error) {
	var sealed bytes.Buffer
	w, err := age.Encrypt(&sealed, k.recipients...)
	if err != nil {
		return nil, err
	}
	_, err = w.Write(plain)
	err = errors.Join(err, w.Close())
	return sealed.Bytes(), err
}

// ErrNoKey: none of the secret keys opens an object.
var ErrNoKey = errors.New("the object is encrypted")

func (k Keys) decrypt(sealed []byte) ([]byte, error) {
	if len(k.identities) == 0 {
		return nil, fmt.Errorf("%w, and no secret key was given: add --identity FILE", ErrNoKey)
	}
	r, err := age.Decrypt(bytes.NewReader(sealed), k.identities...)
	if _, noMatch := errors.AsType[*age.NoIdentityMatchError](err); noMatch {
		return nil, fmt.Errorf("%w for another key, which is not in the --identity file: give the secret key that belongs to the archiver's "+
			"--encrypt-to, and also the previous secret key if --encrypt-to was changed (age-keygen -y FILE prints a file's public key)", ErrNoKey)
	}
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
}
