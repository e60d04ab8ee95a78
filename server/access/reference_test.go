package access_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/manual"
	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/server/access"
)

// allowedRoles names every role that a rule allows.
func allowedRoles(rule access.Rule) string {
	if rule.Public {
		return "any caller, even without a certificate"
	}
	var names []string
	for role := tlsauth.NoRole + 1; role.String() != tlsauth.NoRole.String(); role++ {
		if rule.Allows(role) {
			names = append(names, role.String())
		}
	}
	return strings.Join(names, ", ")
}

// The page is the golden list of rights: a change of a rule fails here until its diff was seen.
func TestReferenceOfCalls(t *testing.T) {
	type group struct{ service, roles string }
	var groups []group
	calls, rules := map[group][]string{}, access.Rules()
	for _, method := range slices.Sorted(maps.Keys(rules)) {
		service, name, _ := strings.Cut(method[1:], "/")
		g := group{service, allowedRoles(rules[method])}
		if calls[g] == nil {
			groups = append(groups, g)
		}
		calls[g] = append(calls[g], name)
	}
	rows := []string{manual.Header("service", "calls", "roles")}
	for _, g := range groups {
		rows = append(rows, manual.Row(manual.Code(g.service), strings.Join(calls[g], ", "), g.roles))
	}
	manual.Check(t, "reference/access.md", "calls", strings.Join(rows, ""))
}

func TestReferenceOfPages(t *testing.T) {
	rows, pages := []string{manual.Header("page", "roles")}, access.Pages()
	for _, page := range slices.Sorted(maps.Keys(pages)) {
		rows = append(rows, manual.Row(manual.Code("GET "+page), allowedRoles(pages[page])))
	}
	manual.Check(t, "reference/access.md", "pages", strings.Join(rows, ""))
}
