package limits

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// CheckOnly returns what is wrong with the codes that a grant or a cap is for, or nil. Each is a
// decimal number or a name.
func CheckOnly(codes []string) error {
	if len(codes) > OnlyCodes {
		return fmt.Errorf("expected at most %d codes, found %d", OnlyCodes, len(codes))
	}
	for _, code := range codes {
		number, name, err := ParseCode(code)
		if err != nil {
			return err
		}
		if number == 0 && name == "" {
			return fmt.Errorf("expected codes from 1, found %s: that value is reserved for entries without a code", code)
		}
	}
	return nil
}

// ParseOnly reads codes as a person writes them, such as "image,video,7".
func ParseOnly(text string) ([]string, error) {
	codes := splitList(text)
	return codes, CheckOnly(codes)
}

// CheckAlerts returns what is wrong with alert levels in percent, or nil. A single 0 stands for no
// alert.
func CheckAlerts(levels []uint32) error {
	outside := func(level uint32) bool { return level > 100 || level == 0 && len(levels) > 1 }
	if len(levels) > Alerts || slices.ContainsFunc(levels, outside) {
		return fmt.Errorf("expected up to %d percentages from 1 to 100, or only 0 for no alert, found %v", Alerts, levels)
	}
	return nil
}

// ParseAlerts reads alert levels as a person writes them, such as "50%,80%,100%".
func ParseAlerts(text string) ([]uint32, error) {
	var levels []uint32
	for _, share := range splitList(text) {
		level, err := strconv.ParseUint(strings.TrimSuffix(share, "%"), 10, 32)
		if err != nil {
			return nil, fmt.Errorf("expected whole percentages such as 50%%,80%%,100%%, found %q", share)
		}
		levels = append(levels, uint32(level))
	}
	return levels, CheckAlerts(levels)
}

// FormatAlerts is the reverse of ParseAlerts.
func FormatAlerts(levels []uint32) string {
	shares := make([]string, len(levels))
	for i, level := range levels {
		shares[i] = fmt.Sprint(level, "%")
	}
	return strings.Join(shares, ",")
}

func splitList(text string) []string {
	items := strings.Split(text, ",")
	for i := range items {
		items[i] = strings.TrimSpace(items[i])
	}
	return items
}
