package httpapi

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// A change ignores query parameters and headers that it does not know, because proxies and tracers
// add their own. The checks in this file refuse those that the caller meant as part of the change.
// If they were ignored, a capture would take the whole hold, a retry would charge again, or a dry
// run would move money.

// checkQuery refuses a query parameter of a POST that is named like one of its fields or headers.
func checkQuery(r *http.Request, route *route) error {
	if r.URL.RawQuery == "" {
		return nil
	}
	// URL.Query would drop the parameters that it cannot parse.
	for pair := range strings.FieldsFuncSeq(r.URL.RawQuery, func(c rune) bool { return c == '&' || c == ';' }) {
		name, value, _ := strings.Cut(pair, "=")
		name = queryName(name)
		if err := checkDryRun(name, value); err != nil {
			return err
		}
		field := strings.TrimSuffix(letters(name), "units")
		same := func(fd protoreflect.FieldDescriptor) bool { return letters(string(fd.Name())) == field }
		if i := slices.IndexFunc(route.bodyFields(), same); i >= 0 {
			return invalid(name, "a POST takes no fields in the URL: send %q in the JSON body", route.bodyFields()[i].Name())
		}
		header := meantHeader(name)
		if header == "" {
			header = headers[strings.ToLower(name)]
		}
		if route.changes && header != "" && r.Header.Get(header) == "" {
			return invalid(name, "it is ignored in the URL: send it as the header %s", header)
		}
	}
	return nil
}

// dryRuns has the letters of the names with which other APIs try a change without making it.
var dryRuns = []string{"dryrun", "dry", "preview", "simulate", "validateonly", "checkonly", "whatif", "noop"}

// checkDryRun refuses a parameter or a header that asks for a dry run, which would really move the
// money.
func checkDryRun(name, value string) error {
	isOff := slices.Contains([]string{"false", "0", "no", "off"}, strings.ToLower(value))
	if isOff || !slices.Contains(dryRuns, strings.TrimPrefix(letters(name), "x")) {
		return nil
	}
	return invalid(name, "there is no such option, and nothing was done: to try a change, leave it out and use POST "+previewPath)
}

// checkDryRunHeaders knows only Dry-Run and its variants, because gateways add headers such as
// X-Preview.
func checkDryRunHeaders(header http.Header) error {
	for name, values := range header {
		if !strings.Contains(name, "Dry") {
			continue
		}
		if err := checkDryRun(name, values[0]); err != nil {
			return err
		}
	}
	return nil
}

// checkHeaders refuses a header that looks like the key's or the attempt's, unless the request also
// has the right one.
func checkHeaders(header http.Header) error {
	var wrong []string
	for name := range header {
		if meant := meantHeader(name); meant != "" && meant != name && header.Get(meant) == "" {
			wrong = append(wrong, name)
		}
	}
	if wrong == nil {
		return nil
	}
	first := slices.Min(wrong)
	return invalid(first, "this header is not used here: send it as the header %s", meantHeader(first))
}

// meantHeader returns the header that a name looks like, or "". X-Request-Id is not like the key's,
// because proxies add it.
func meantHeader(name string) string {
	switch name := letters(name); {
	case name == "paypalrequestid", name == "repeatabilityrequestid":
		return keyHeader
	case !strings.Contains(name, "idempot"), strings.Contains(name, "replay"):
		return ""
	case strings.Contains(name, "attempt"):
		return attemptHeader
	}
	return keyHeader
}

// letters returns the letters of a name in lower case, so that in_parts and inParts are equal.
func letters(name string) string {
	return strings.Map(func(c rune) rune {
		if !unicode.IsLetter(c) {
			return -1
		}
		return unicode.ToLower(c)
	}, name)
}

// queryName returns the name of a query parameter without its escapes, if they are valid.
func queryName(escaped string) string {
	if name, err := url.QueryUnescape(escaped); err == nil {
		return name
	}
	return escaped
}
