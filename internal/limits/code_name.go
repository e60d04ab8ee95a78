package limits

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode"
)

// codePunctuation is what the name of a code may have besides letters and digits. It covers the
// names of models, and has no comma or space, which separate the names in a list.
const codePunctuation = "-_.:/@+"

// CheckCodeName returns what is wrong with the name of a code, or nil. A name begins with a letter,
// so a text is never both a name and a number.
func CheckCodeName(name string) error {
	if name == "" {
		return errors.New("it is empty")
	}
	if len(name) > CodeName {
		return fmt.Errorf("the name of a code has at most %d bytes, found %d", CodeName, len(name))
	}
	for i, r := range name {
		inside := unicode.IsDigit(r) || unicode.IsMark(r) || strings.ContainsRune(codePunctuation, r)
		if !unicode.IsLetter(r) && (i == 0 || !inside) {
			return fmt.Errorf("the name of a code begins with a letter, and may contain only letters, digits and %s, found %q",
				codePunctuation, name)
		}
	}
	return nil
}

// ParseCode reads a code as a person writes it. If that is a decimal number, the name is empty.
// Otherwise the number is 0.
func ParseCode(text string) (number uint32, name string, err error) {
	if n, err := strconv.ParseUint(text, 10, 32); err == nil {
		return uint32(n), "", nil
	}
	if err := CheckCodeName(text); err != nil {
		return 0, "", fmt.Errorf("expected a whole number from 0 to 4294967295, or a name: %w", err)
	}
	return 0, text, nil
}
