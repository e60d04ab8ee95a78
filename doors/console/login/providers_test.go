package login

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/internal/callername"
)

// Each provider of docs/guides/console.md works with the keys that the guide gives. Without them,
// the refusal names the key to set.
func TestCommonProviders(t *testing.T) {
	const writer = "anna@example.com writes: true"
	const objectID = "11111111-2222-3333-4444-555555555555"
	google := claims{"groups": nil, "hd": "example.com", "email": "anna@example.com", "email_verified": true}
	authentik := claims{"groups": []string{"support"}, "email_verified": false, "preferred_username": "anna"}
	entra := claims{"email": nil, "preferred_username": "Anna@example.com", "groups": []string{objectID}}
	overage := claims{
		"email": nil, "preferred_username": "Anna@example.com", "groups": nil, "roles": []string{"support"},
		"_claim_names": claims{"groups": "src1"}, "_claim_sources": claims{"src1": claims{"endpoint": "https://graph.invalid/"}},
	}
	for title, c := range map[string]struct {
		id, info                    claims
		name, groups, writers, want string
	}{
		"Google by default": {id: google, want: "oidc_groups_claim"},
		"Google's domain":   {id: google, groups: "hd,email", want: "anna@example.com writes: false"},
		"Google's address":  {id: google, groups: "hd, email", writers: "anna@example.com", want: writer},
		"Google's stranger": {
			id: claims{"email": "eve@example.org", "email_verified": true}, groups: "hd,email", want: "not in a group",
		},
		"an unverified address as a group": {id: authentik, name: "sub", groups: "email", writers: "Anna@example.com", want: "not verified"},
		"authentik by default":             {id: authentik, want: "oidc_name_claim to preferred_username"},
		"authentik":                        {id: authentik, name: "preferred_username", want: "anna writes: true"},
		"Entra by default":                 {id: entra, want: "oidc_name_claim"},
		"Entra's groups":                   {id: entra, name: "preferred_username", writers: objectID, want: writer},
		"Entra above 200 groups":           {id: overage, name: "preferred_username", want: "oidc_groups_claim to roles"},
		"Entra's roles":                    {id: overage, name: "preferred_username", groups: "roles", want: writer},
		"Keycloak's paths":                 {id: claims{"groups": []string{"/staff/support"}}, writers: "/staff/support", want: writer},
		"Okta's thin token":                {id: claims{"groups": nil}, info: claims{"groups": []string{"support"}}, want: writer},
	} {
		t.Run(title, func(t *testing.T) {
			p, cfg := newProvider(t)
			p.id, p.info = c.id, c.info
			cfg.NameClaim, cfg.GroupsClaim = cmp.Or(c.name, "email"), cmp.Or(c.groups, "groups")
			cfg.ReaderGroups, cfg.WriterGroups = []string{"example.com"}, []string{cmp.Or(c.writers, "support")}
			l := New(cfg, p, hclog.NewNullLogger())
			_, err := l.Finish(t.Context(), back, secret, p.begin(t, l))
			if got := fmt.Sprint(p.opened, err); !strings.Contains(got, c.want) || (err == nil) != (len(p.opened) == 1) {
				t.Errorf("sessions and error: %s, want %s", got, c.want)
			}
		})
	}
}

func TestKeycloakRefusesAScopeThatItOffers(t *testing.T) {
	p, cfg := newProvider(t)
	p.scopes = []string{"openid", "email", "profile", "groups"}
	l := New(cfg, p, hclog.NewNullLogger())
	answer := p.begin(t, l)
	answer.Set("error", "invalid_scope")
	_, err := l.Finish(t.Context(), back, secret, answer)
	again, repeats := errors.AsType[callername.SignInAgainError](err)
	if !repeats || p.asked.Get("scope") != "openid email profile groups" {
		t.Fatalf("the first try asks for %q, and ends with %v", p.asked.Get("scope"), err)
	}
	answer = p.visit(t, again.Page)
	if _, err := l.Finish(t.Context(), back, secret, answer); err != nil || p.asked.Get("scope") != "openid email profile" {
		t.Errorf("the second try asks for %q, and ends with %v", p.asked.Get("scope"), err)
	}
	answer.Set("error", "invalid_scope")
	if _, err := l.Finish(t.Context(), back, secret, answer); !errors.As(err, new(callername.SignInError)) {
		t.Errorf("a second refusal ends with %v", err)
	}
}
