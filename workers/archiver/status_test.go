package archiver

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
)

func TestAnotherFailureIsLoggedSoon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		m := monitor{logger: hclog.New(&hclog.LoggerOptions{Output: &log})}
		m.report(t.Context(), taskLog, errors.New("no member answers"))
		for range 20 {
			time.Sleep(DefaultInterval)
			m.report(t.Context(), taskLog, errors.New("permission denied"))
		}
		if strings.Count(log.String(), "permission denied") != 1 {
			t.Errorf("want the new failure once:\n%s", &log)
		}
	})
}
