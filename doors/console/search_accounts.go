package console

import (
	"context"
	"errors"
	"iter"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// wordsSearched is how many words of a query are searched one by one. Each looks at every account.
const wordsSearched = 4

// othersTime limits the search for other accounts, which delays the page of an exact match.
const othersTime = time.Second

// wordMatches has the first accounts that match one word of a query.
type wordMatches struct {
	Word     string
	Accounts []*ballastv1.Account
	More     bool
}

// findAccounts searches the labels and the beginnings of ids.
func (v *pageRequest) findAccounts(ctx context.Context, found *matches) error {
	v.findLabelled(ctx, found)
	return v.guess(ctx, found)
}

// findLabelled looks at every account, so a link to a customer must not run it.
func (v *pageRequest) findLabelled(ctx context.Context, found *matches) {
	if skipped, _ := strconv.Atoi(v.r.FormValue("accounts")); skipped > 0 { // a later page of the accounts with a similar id
		return
	}
	ctx, cancel := context.WithTimeout(ctx, scanTime)
	defer cancel()
	part, err := v.matching(ctx, found.Query)
	found.Labelled, found.MoreLabelled = part.Items, part.Next != ""
	if err == nil && len(part.Items) == 0 {
		found.ByWord, err = v.findByWord(ctx, found.Query)
	}
	// The request is invalid if the text is too long for a label, or the cluster has no labels yet.
	if err != nil && whyInvalid(err) == "" {
		found.LabelsProblem = why(err)
	}
}

// matching reads the first accounts that match all words of a text.
func (v *pageRequest) matching(ctx context.Context, text string) (listPart[*ballastv1.Account], error) {
	match := &ballastv1.AccountFilter{Words: text}
	return readPart(v, "labelled", func(options ...client.ReadOption) iter.Seq2[*ballastv1.Account, error] {
		return v.inAllLedgers(ctx, client.Filter{Match: match}, options)
	})
}

// findByWord searches for each word of a query that has several.
func (v *pageRequest) findByWord(ctx context.Context, query string) (found []wordMatches, _ error) {
	words := strings.Fields(strings.ReplaceAll(query, ",", " "))
	if len(words) < 2 {
		return nil, nil
	}
	// An initial, or a short part of a phone number, would match almost everybody.
	words = slices.DeleteFunc(words, func(word string) bool {
		return len(word) < 2 || len(word) < 6 && !strings.ContainsFunc(word, unicode.IsLetter)
	})
	for i, word := range words[:min(len(words), wordsSearched)] {
		if slices.Contains(words[:i], word) {
			continue
		}
		part, err := v.matching(ctx, word)
		if err != nil {
			return found, err
		}
		if len(part.Items) > 0 {
			found = append(found, wordMatches{word, part.Items, part.Next != ""})
		}
	}
	slices.SortStableFunc(found, func(a, b wordMatches) int { return len(a.Accounts) - len(b.Accounts) })
	return found, nil
}

// inAllLedgers lists accounts. A session that is limited to some ledgers must ask for each of them.
func (v *pageRequest) inAllLedgers(ctx context.Context, f client.Filter, options []client.ReadOption) iter.Seq2[*ballastv1.Account, error] {
	return func(yield func(*ballastv1.Account, error) bool) {
		for names := []string{""}; len(names) > 0; names = names[1:] {
			f.Ledger = names[0]
			for account, err := range v.client.ListAccounts(ctx, f, options...) {
				if denied(err) && f.Ledger == "" {
					var ledgers []*ballastv1.Ledger
					ledgers, err = v.client.Ledgers(ctx, options...)
					for _, l := range ledgers {
						names = append(names, l.GetName())
					}
				}
				if (account != nil || err != nil) && !yield(account, err) {
					return
				}
			}
		}
	}
}

// guess lists accounts that the user may have meant. Users type a part of an id, write capital
// letters, and make mistakes towards its end.
func (v *pageRequest) guess(ctx context.Context, found *matches) error {
	letters := []rune(found.Query)
	for _, kept := range []int{len(letters), len(letters) * 3 / 4, len(letters) / 2} {
		prefix := string(letters[:max(kept, 1)])
		filters := []client.Filter{{Prefix: prefix}}
		// Ignoring the letter case takes a look at every account, like the search of labels.
		if prefix == found.Query && found.LabelsProblem == "" && strings.ContainsFunc(prefix, unicode.IsLetter) {
			anyCase := &ballastv1.AccountFilter{Words: prefix + "*"}
			filters = append(filters, client.Filter{Match: anyCase})
		}
		if lower := strings.ToLower(prefix); lower != prefix {
			filters = append(filters, client.Filter{Prefix: lower})
		}
		for _, filter := range filters {
			if err := v.listAccounts(ctx, found, filter); err != nil || len(found.Accounts) > 0 {
				found.Similar = kept < len(letters)
				found.Labelled = slices.DeleteFunc(found.Labelled, found.listsByID)
				return err
			}
		}
		if len(found.Labelled)+len(found.ByWord) > 0 {
			break
		}
	}
	return nil
}

// listsByID reports whether an account is among those with a similar id.
func (m *matches) listsByID(account *ballastv1.Account) bool {
	return slices.ContainsFunc(m.Accounts, func(a *ballastv1.Account) bool { return a.GetId() == account.GetId() })
}

// listAccounts lists accounts by the beginning of their ids.
func (v *pageRequest) listAccounts(ctx context.Context, found *matches, filter client.Filter) error {
	part, err := readPart(v, "accounts", func(options ...client.ReadOption) iter.Seq2[*ballastv1.Account, error] {
		return v.inAllLedgers(ctx, filter, options)
	})
	var said *client.StatusError
	if errors.Is(err, client.ErrInvalid) || errors.As(err, &said) && !errors.Is(err, client.ErrUnavailable) {
		return nil // no id can start with this text, or the user may not list accounts
	}
	found.Accounts, found.More = part.Items, part.Next
	return err
}

// findOthers returns the accounts that match a whole id or reference in another way. They must
// match all of the query.
func (v *pageRequest) findOthers(query string) *matches {
	ctx, cancel := context.WithTimeout(v.ctx, othersTime)
	defer cancel()
	others := &matches{calendar: v.calendar, Query: query}
	if err := v.findAccounts(ctx, others); err != nil {
		others.LabelsProblem = why(err)
	}
	if others.ByWord = nil; others.Similar {
		others.Accounts, others.More = nil, ""
	}
	isExact := func(account *ballastv1.Account) bool { return account.GetId() == query }
	others.Accounts, others.Labelled = slices.DeleteFunc(others.Accounts, isExact), slices.DeleteFunc(others.Labelled, isExact)
	return others
}

// firstBeside returns the first match that is neither an account, nor its parent or child. m may be
// nil.
func (m *matches) firstBeside(account *ballastv1.Account) *ballastv1.Account {
	if m == nil {
		return nil
	}
	for _, other := range m.allAccounts() {
		if id := other.GetId(); id != account.GetId() && id != account.GetParent() && other.GetParent() != account.GetId() {
			return other
		}
	}
	return nil
}

// namesakes are the other accounts that match the text which has led to a customer.
type namesakes struct {
	// First is nil if the search has found none before it failed.
	First *ballastv1.Account
	// List is the address of all matches.
	List string
}

// Namesakes returns nil if the user cannot have meant another account.
func (c *customer) Namesakes() *namesakes {
	others := c.Found.Others
	first := others.firstBeside(c.Account)
	if first == nil && (others == nil || others.LabelsProblem == "") {
		return nil
	}
	return &namesakes{first, address(customerPath, "q", others.Query, "accounts", "0")}
}
