package doctor

import (
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/unwell"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestWhichDoorsAreTriedFromOutside(t *testing.T) {
	member := func(name, clientAddress string, values ...string) *Member {
		m := &Member{Name: name, Status: &ballastv1.StatusResponse{ClientAddress: clientAddress}, Examination: &ballastv1.ExamineResponse{}}
		for pair := range slices.Chunk(values, 2) {
			m.Examination.Configuration = append(m.Examination.Configuration, &ballastv1.ConfigurationValue{Key: pair[0], Value: pair[1]})
		}
		return m
	}
	got := Doors(&Evidence{Members: []*Member{
		member("pod", "pod.example:7401", "advertise_host", "pod.example", "http_address", ":7431", "redis_address", ""),
		member("proxied", "10.0.0.2:7401", "http_address", "127.0.0.1:7431", "redis_address", "10.0.0.2:7441"),
		{Name: "silent"},
	}})
	want := []Attempt{
		{Member: "pod", Key: "http_address", Address: "pod.example:7431"}, {Member: "proxied", Key: "redis_address", Address: "10.0.0.2:7441"},
	}
	if !slices.Equal(got, want) {
		t.Fatalf("got %+v", got)
	}
	got[0].Err = "i/o timeout"
	got[1].Err, got[1].Connected = "x509: certificate is valid for other names", true
	c := &diagnosis{Evidence: &Evidence{Attempts: got}}
	checkAttempts(c)
	if len(c.found) != 2 || c.found[0].Severity != conditions.Note || c.found[1].Severity != conditions.Warning {
		t.Errorf("found %+v", c.found)
	}
}

func TestAnOverloadIsNotBlamedOnCertificatesOrTheNetwork(t *testing.T) {
	for _, kind := range []*conditions.Kind{conditions.Busy, conditions.Overloaded} {
		t.Run(kind.Name, func(t *testing.T) { checkThatLoadIsExcused(t, kind) })
	}
}

func checkThatLoadIsExcused(t *testing.T, kind *conditions.Kind) {
	busy := &Member{Name: "busy", Status: &ballastv1.StatusResponse{
		Activity: "leads", Conditions: []*ballastv1.Condition{{Name: kind.Name}},
	}}
	calm := &Member{Name: "calm", Status: &ballastv1.StatusResponse{}, Examination: &ballastv1.ExamineResponse{
		Reaches: []*ballastv1.Reach{{Name: "busy", Way: ballastv1.Way_WAY_CLIENT, Error: "no answer within 2s"}},
	}}
	for attempt, want := range map[Attempt]int{
		{Member: "busy", Err: "i/o timeout", Unanswered: true}:           0,
		{Member: "busy", Err: "EOF", Connected: true, Unanswered: true}:  0,
		{Address: "balancer:7431", Err: "i/o timeout", Unanswered: true}: 0,
		{Member: "busy", Err: "x509: other names", Connected: true}:      1,
		{Member: "calm", Err: "i/o timeout", Unanswered: true}:           1,
	} {
		c := &diagnosis{Evidence: &Evidence{Members: []*Member{busy, calm}, Attempts: []Attempt{attempt}}}
		checkAttempts(c)
		checkWays(c)
		if len(c.found) != want {
			t.Errorf("%+v: found %+v", attempt, c.found)
		}
	}
}

func TestTheDoctorSaysIfItCannotJudgeADisk(t *testing.T) {
	member := func(name string, trial *ballastv1.DiskTrial, reported ...*ballastv1.Condition) *Member {
		return &Member{
			Name: name, Listed: true, Status: &ballastv1.StatusResponse{Activity: "leads", Conditions: reported},
			Examination: &ballastv1.ExamineResponse{Disk: trial},
		}
	}
	busy := &ballastv1.Condition{Name: conditions.Busy.Name}
	c := &diagnosis{Evidence: &Evidence{Members: []*Member{
		member("untimed", &ballastv1.DiskTrial{Writes: 4}),
		member("untimed and busy", &ballastv1.DiskTrial{Writes: 4}, busy),
		member("slower and busy", &ballastv1.DiskTrial{Writes: 16, Median: durationpb.New(20 * time.Millisecond)}, busy),
		member("quick", &ballastv1.DiskTrial{Writes: 16, Median: durationpb.New(time.Millisecond)}),
	}}}
	if checkDisks(c); len(c.found) != 1 || !conditions.Busy.Is(c.found[0]) || c.found[0].Member != "untimed" {
		t.Errorf("found %+v", c.found)
	}
}

func TestTheLoadExplainsTheDelaysOfAnUnwellMember(t *testing.T) {
	busy := &Member{Name: "busy", Listed: true, Status: &ballastv1.StatusResponse{
		Name: "busy", Activity: "follows", Conditions: []*ballastv1.Condition{{Name: conditions.Busy.Name}},
	}}
	c := &diagnosis{Evidence: &Evidence{Members: []*Member{busy}}}
	for cause, explained := range map[unwell.Cause]bool{unwell.Work: true, unwell.Answers: true, unwell.Disk: false} {
		if f := c.unwell("busy", cause); (f.Page == conditions.Overloaded.Runbook) != explained {
			t.Errorf("%s: %+v", cause, f)
		}
	}
}
