package limits

import (
	"slices"
	"testing"
)

func TestParseOnly(t *testing.T) {
	if got, err := ParseOnly("image, gpt-4,7"); err != nil || !slices.Equal(got, []string{"image", "gpt-4", "7"}) {
		t.Errorf("got %q, %v", got, err)
	}
	for _, text := range []string{"", "image,", "0", "a b", "1,2,3,4,5,6,7,8,9"} {
		if got, err := ParseOnly(text); err == nil {
			t.Errorf("%q was read as %q", text, got)
		}
	}
}

func TestParseAlerts(t *testing.T) {
	for text, want := range map[string]string{"50%, 80,100%": "50%,80%,100%", "0": "0%"} {
		if got, err := ParseAlerts(text); err != nil || FormatAlerts(got) != want {
			t.Errorf("%q: got %v, %v", text, got, err)
		}
	}
	for _, text := range []string{"", "50%,", "101%", "0,50", "-1", "12.5%", "1,2,3,4,5"} {
		if got, err := ParseAlerts(text); err == nil {
			t.Errorf("%q was read as %v", text, got)
		}
	}
}
