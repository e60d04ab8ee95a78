// Package codename says which texts are names of codes. A name begins with a letter, so a text is
// never both a name and a number.
package codename

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode"

	"github.com/ballastdb/ballast/internal/limits"
)

// punctuation is what a name may have besides letters and digits. It covers the names of models,
// and has no comma or space, which separate the names in a list.
const punctuation = "-_.:/@+"

// Check returns what is wrong with a name, or nil.
func Check(name string) error {
	if name == "" {
		return errors.New("it is empty")
	}
	if len(name) > limits.CodeName {
		return fmt.Errorf("the name of a code has at most %d bytes, found %d", limits.CodeName, len(name))
	}
	for i, r := range name {
		inside := unicode.IsDigit(r) || unicode.IsMark(r) || strings.ContainsRune(punctuation, r)
		if !unicode.IsLetter(r) && (i == 0 || !inside) {
			return fmt.Errorf("the name of a code begins with a letter, and goes on with letters, digits and %s, found %q", punctuation, name)
		}
	}
	return nil
}

// Parse reads a code as a person writes it. If that is a decimal number, the name is empty.
// Otherwise the number is 0.
func Parse(text string) (number uint32, name string, err error) {
	if n, err := strconv.ParseUint(text, 10, 32); err == nil {
		return uint32(n), "", nil
	}
	if err := Check(text); err != nil {
		return 0, "", fmt.Errorf("expected a whole number from 0 to 4294967295, or a name: %w", err)
	}
	return 0, text, nil
}
