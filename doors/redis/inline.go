package redis

import (
	"bufio"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode"
)

// httpLine matches the first line of an HTTP request, and a header.
var httpLine = regexp.MustCompile(`(?i)^(\S+\s.*\sHTTP/[0-9.]+|[a-z-]+:(\s.*)?)\s*$`)

// inline reads a command that is one line of words, as load balancers and redis-cli --pipe send it.
// An empty line has no words.
//
// A web page can make a browser send lines of its choice to a local address, in the body of a
// request. So a line that belongs to HTTP or to a binary protocol ends the connection, before any
// such body is read.
func (r *reader) inline() ([]string, error) {
	raw, err := r.in.ReadSlice('\n')
	if errors.Is(err, bufio.ErrBufferFull) {
		return nil, protocolError(fmt.Sprintf("an inline command has at most %d bytes", readBuffer))
	}
	if err != nil {
		return nil, err
	}
	line := strings.TrimRight(string(raw), "\r\n")
	isBinary := func(r rune) bool { return unicode.IsControl(r) && r != '\t' }
	if httpLine.MatchString(line) || strings.ContainsFunc(line, isBinary) {
		return nil, protocolError(fmt.Sprintf("this address speaks the Redis protocol, and %.20q belongs to another protocol", line))
	}
	words, err := splitWords(line)
	if len(words) > maxArguments {
		return nil, errTooLarge
	}
	return words, err
}

// word matches the next word of a line: in double quotes, in single quotes, or bare.
var word = regexp.MustCompile(`^(?:"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.)*)'|([^ \t"']+))(?:[ \t]+|$)`)

// splitWords splits a line as Redis does.
func splitWords(line string) (words []string, err error) {
	for rest := strings.TrimLeft(line, " \t"); rest != ""; {
		found := word.FindStringSubmatch(rest)
		if found == nil {
			return nil, protocolError("unbalanced quotes in request")
		}
		words = append(words, unescape(found[1])+strings.ReplaceAll(found[2], `\'`, `'`)+found[3])
		rest = rest[len(found[0]):]
	}
	return words, nil
}

var escape = regexp.MustCompile(`\\(x[0-9a-fA-F]{2}|.)`)

// unescape resolves the escapes between double quotes.
func unescape(text string) string {
	return escape.ReplaceAllStringFunc(text, func(escaped string) string {
		isHex := escaped[1] == 'x' && len(escaped) > 2
		if isHex || strings.Contains("nrtba", escaped[1:]) {
			resolved, _ := strconv.Unquote(`"` + escaped + `"`) // Go has these escapes too
			return resolved
		}
		return escaped[1:]
	})
}
