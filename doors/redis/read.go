package redis

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// Limits of a command. If it exceeds one of the first two, its rest is skipped and the command is
// refused. If it exceeds another one, the connection ends.
const (
	maxArguments = 2048
	maxBytes     = 256 << 10
	// maxBytesBeforeAuth replaces maxBytes before AUTH.
	maxBytesBeforeAuth = 8 << 10
	maxCount           = 1 << 20
	maxLength          = 512 << 20
)

// usualArguments is how many arguments, with the command's name, get room before they arrive.
const usualArguments = 8

// errTooLarge concerns one command. The next one can still be read.
var errTooLarge = errors.New("too large")

// protocolError ends a connection, because it is unknown where the next command starts.
type protocolError string

func (e protocolError) Error() string { return string(e) }

// reader reads commands. They are arrays of bulk strings, as every client library sends them, or
// inline commands.
type reader struct {
	in    *bufio.Reader
	limit int // bytes of all arguments
}

// next returns a command's name and arguments; nothing for an empty command.
func (r *reader) next() ([]string, error) {
	first, err := r.in.Peek(1)
	if err != nil {
		return nil, err
	}
	if first[0] != '*' {
		return r.inline()
	}
	count, err := r.length('*', maxCount)
	if err != nil {
		return nil, err
	}
	args := make([]string, 0, min(count, usualArguments))
	size, tooLarge := 0, count > maxArguments
	for range count {
		n, err := r.length('$', maxLength)
		if err != nil {
			return nil, err
		}
		if size += n; size > r.limit {
			tooLarge = true
		}
		if tooLarge {
			if _, err := r.in.Discard(n + 2); err != nil {
				return nil, err
			}
			continue
		}
		arg, err := r.bulk(n)
		if err != nil {
			return nil, err
		}
		args = append(args, arg)
	}
	if tooLarge {
		return nil, errTooLarge
	}
	return args, nil
}

// length reads a line such as "*3" or "$5".
func (r *reader) length(kind byte, most int) (int, error) {
	line, err := r.in.ReadSlice('\n')
	if err != nil && !errors.Is(err, bufio.ErrBufferFull) {
		return 0, err
	}
	digits, whole := bytes.CutSuffix(line, []byte("\r\n"))
	if !whole || len(digits) < 2 || len(digits) > 12 || digits[0] != kind || digits[1] < '0' || digits[1] > '9' {
		return 0, protocolError(fmt.Sprintf("expected %q and a length, found %.20q", kind, line))
	}
	n, err := strconv.Atoi(string(digits[1:]))
	if err != nil || n > most {
		return 0, protocolError(fmt.Sprintf("expected a length of at most %d, found %.20q", most, line))
	}
	return n, nil
}

// bulk reads an argument of n bytes. Memory for a long one is allocated only as its bytes arrive.
func (r *reader) bulk(n int) (string, error) {
	var text strings.Builder
	for text.Len() < n {
		part, err := r.in.Peek(min(n-text.Len(), r.in.Size()))
		if err != nil {
			return "", err
		}
		text.Write(part)
		_, _ = r.in.Discard(len(part)) // they are in the buffer
	}
	end, err := r.in.Peek(2)
	if err != nil {
		return "", err
	}
	if string(end) != "\r\n" {
		return "", protocolError("an argument is longer than its length says")
	}
	_, err = r.in.Discard(2)
	return text.String(), err
}
