package redisids

import (
	"maps"
	"strings"

	"github.com/ballastdb/ballast/doors/redis/scripts"
	"github.com/ballastdb/ballast/internal/limits"
)

// inputs has the texts of some keys and arguments of a call.
type inputs map[scripts.Term]string

// fill returns the text of an expression, all of whose inputs are known.
func (in inputs) fill(e scripts.Expression) string {
	var text strings.Builder
	for _, term := range e {
		text.WriteString(term.Text + in[term])
	}
	return text.String()
}

// calls returns each way to add inputs to the known ones so that an expression gives a text. No
// input is empty, because the Redis door takes such a call for one without an id.
func calls(e scripts.Expression, text string, known inputs) (found []inputs) {
	if len(e) == 0 {
		if text != "" {
			return nil
		}
		return []inputs{known}
	}
	if _, isKnown := known[e[0]]; isKnown || e[0].Kind == scripts.Constant {
		if rest, fits := strings.CutPrefix(text, known.fill(e[:1])); fits {
			return calls(e[1:], rest, known)
		}
		return nil
	}
	for end := len(text); end > 0; end-- {
		rest := text[end:]
		if len(e) == 1 && rest != "" || len(rest) > limits.ID {
			break
		}
		if len(e) > 1 && !strings.HasPrefix(rest, e[1].Text) {
			continue
		}
		more := maps.Clone(known)
		more[e[0]] = text[:end]
		found = append(found, calls(e[1:], text[end:], more)...)
	}
	return found
}
