package render

import (
	"regexp"
	"strings"
	"unicode/utf8"
)

// command matches a command in a sentence, up to the punctuation that ends its clause.
const command = `\(?(?:ballastd?|systemctl|journalctl|chronyc|iostat) (?:'[^']*'|[^,;:.]|[,;:.]+[^,;:. ])*`

var (
	// unbroken matches a command or a word, with the spaces before it.
	unbroken = regexp.MustCompile(` *(?:` + command + `[^ ]*|[^ ]+)`)
	colour   = regexp.MustCompile(`\x1b\[[0-9;]*m`)
)

// Wrap breaks lines that are longer than Width at spaces, and starts the new lines with indent
// spaces. It never breaks a word or a command, because people copy them.
func Wrap(text string, indent int) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		var out strings.Builder
		column := 0
		for _, part := range unbroken.FindAllString(line, -1) {
			if column > indent && column+visible(part) > Width {
				out.WriteByte('\n')
				part, column = strings.Repeat(" ", indent)+strings.TrimLeft(part, " "), 0
			}
			out.WriteString(part)
			column += visible(part)
		}
		lines[i] = out.String()
	}
	return strings.Join(lines, "\n")
}

// visible returns the number of characters in a text, without its colour codes.
func visible(text string) int { return utf8.RuneCountInString(colour.ReplaceAllString(text, "")) }
