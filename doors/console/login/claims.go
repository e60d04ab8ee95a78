package login

import (
	"fmt"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/internal/callername"
)

// claims are what the provider says about a person.
type claims map[string]any

// groupClaims returns the claims whose values count as groups.
func (cfg Config) groupClaims() (names []string) {
	for name := range strings.SplitSeq(cfg.GroupsClaim, ",") {
		names = append(names, strings.TrimSpace(name))
	}
	return names
}

// usesEmail reports whether the address decides a person's name or role.
func (cfg Config) usesEmail() bool {
	return cfg.NameClaim == "email" || slices.Contains(cfg.groupClaims(), "email")
}

// complete reports whether the user's info could add nothing that matters.
func (c claims) complete(cfg Config) bool {
	needed := append(cfg.groupClaims(), cfg.NameClaim)
	if cfg.usesEmail() {
		needed = append(needed, "email_verified")
	}
	return !slices.ContainsFunc(needed, func(name string) bool { return c[name] == nil })
}

// add fills in what the ID token lacks. What is signed wins, but either can doubt the address.
func (c claims) add(info claims) {
	for name, value := range info {
		if c[name] == nil {
			c[name] = value
		}
	}
	if info.unverified() {
		c["email_verified"] = false
	}
}

// unverified also reads the text "false", which some providers send.
func (c claims) unverified() bool { return strings.EqualFold(fmt.Sprint(c["email_verified"]), "false") }

// hasTooManyGroups reports whether Microsoft Entra ID has put a pointer in place of the groups.
func (c claims) hasTooManyGroups() bool {
	elsewhere, _ := c["_claim_names"].(map[string]any)
	return elsewhere["groups"] != nil
}

// groups reads the lists of groups. Some providers write a single group without a list.
func (c claims) groups(cfg Config) (groups []string) {
	for _, name := range cfg.groupClaims() {
		values, isList := c[name].([]any)
		if !isList {
			values = []any{c[name]}
		}
		for _, value := range values {
			if group, isText := value.(string); isText {
				groups = append(groups, group)
			}
		}
	}
	return groups
}

// person returns the person's name and whether they may write, or why they may not sign in.
func (c claims) person(cfg Config) (user string, writes bool, err error) {
	name, _ := c[cfg.NameClaim].(string)
	user = callername.UserOfLogin(name)
	groups := c.groups(cfg)
	in := func(allowed []string) bool {
		return slices.ContainsFunc(groups, func(group string) bool { return slices.Contains(allowed, group) })
	}
	refusal := ""
	switch {
	case user == "":
		refusal = fmt.Sprintf("Your company's login has not sent your name in the claim %q. Ask an operator to check oidc_name_claim.",
			cfg.NameClaim)
	case cfg.usesEmail() && c.unverified(): // it could be a colleague's
		refusal = fmt.Sprintf("The address %v is not verified. Verify it at your company's login. If your login does not verify "+
			"addresses, ask an operator to set oidc_name_claim to preferred_username.", c["email"])
	case in(cfg.WriterGroups), in(cfg.ReaderGroups):
		return user, in(cfg.WriterGroups), nil
	case c.hasTooManyGroups() && slices.Contains(cfg.groupClaims(), "groups"):
		refusal = user + " is in more than 200 groups, so your company's login has sent none. " +
			"Ask an operator to assign app roles, and to set oidc_groups_claim to roles."
	case groups == nil:
		refusal = fmt.Sprintf("Your company's login has sent no groups for %s in the claim %q. Ask an operator to check oidc_groups_claim.",
			user, cfg.GroupsClaim)
	default:
		refusal = user + " is not in a group that may use the console. Ask an operator which group you need."
	}
	return user, false, callername.SignInError(refusal)
}
