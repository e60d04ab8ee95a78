package driver

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"
)

// Logged decodes the lines of a member's log that have one of the messages, over all its starts.
func Logged[Line any](m *Member, messages ...string) (lines []Line, err error) {
	log, err := os.ReadFile(m.LogPath())
	for text := range strings.Lines(string(log)) {
		if !slices.ContainsFunc(messages, func(message string) bool { return strings.Contains(text, `"@message":"`+message+`"`) }) {
			continue
		}
		var line Line
		if err := json.Unmarshal([]byte(text), &line); err != nil {
			return nil, fmt.Errorf("the log of %s: %w: %s", m.Name, err, text)
		}
		lines = append(lines, line)
	}
	return lines, err
}

// Fetched returns the bytes of snapshots that members have fetched since a moment, by their own
// count. It fails if one of them has fetched none.
func Fetched(since time.Time, members ...*Member) (fromLeader, fromOthers float64, err error) {
	type staged struct {
		At     time.Time `json:"@timestamp"`
		Leader float64   `json:"bytes_from_leader"`
		Others float64   `json:"bytes_from_others"`
	}
	for _, m := range members {
		lines, err := Logged[staged](m, "another member's snapshot is staged")
		lines = slices.DeleteFunc(lines, func(line staged) bool { return line.At.Before(since) })
		if len(lines) == 0 {
			return 0, 0, errors.Join(fmt.Errorf("the log of %s does not say that it has fetched a snapshot", m.Name), err)
		}
		for _, line := range lines {
			fromLeader += line.Leader
			fromOthers += line.Others
		}
	}
	return fromLeader, fromOthers, nil
}

// SaveProfile saves a member's CPU profile of the next whole seconds as a file in Out.
func (r *Run) SaveProfile(ctx context.Context, c *Cluster, m *Member, length time.Duration, name string) error {
	url := fmt.Sprintf("%s/debug/pprof/profile?seconds=%d", c.operator.URL(m.OperatorAddress), max(1, length/time.Second))
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	answer, err := (&http.Transport{TLSClientConfig: c.operator.TLS, DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return fmt.Errorf("GET %s: %s", url, answer.Status)
	}
	data, err := io.ReadAll(answer.Body)
	if err != nil {
		return err
	}
	return r.Save(name, string(data))
}
