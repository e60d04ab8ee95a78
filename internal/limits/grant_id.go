package limits

import "regexp"

var uuidVersion8 = regexp.MustCompile(`^[[:xdigit:]]{8}-[[:xdigit:]]{4}-8[[:xdigit:]]{3}-[[:xdigit:]]{4}-[[:xdigit:]]{12}$`)

// IsReservedGrantID reports whether an id is a UUID of version 8. Those name the grants of
// allowances and top-ups, so a caller's grant cannot have one.
func IsReservedGrantID(id string) bool { return uuidVersion8.MatchString(id) }
