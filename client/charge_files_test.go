package client

import (
	"encoding/json"
	"errors"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
)

const goldenCharge = `{"version":1,"id":"sms-1","account":"alice","amount":8,"reference":"r","code_name":"sms",
	"event_time":5,"hold":"made","held":10}`

func TestAChargeOfVersion1IsRead(t *testing.T) {
	want := chargeRecord{ID: "sms-1", Account: "alice", Amount: 8, Reference: "r", CodeName: "sms", EventTime: 5, Hold: holdMade}
	if got, err := parseCharge([]byte(goldenCharge)); got.chargeRecord != want {
		t.Errorf("got %+v: %v", got, err)
	}
}

// The processes may also find the empty file of one that died while it claimed the report.
func TestOneProcessReportsALoss(t *testing.T) {
	record := chargeRecord{ID: "sms-1", Account: "alice", Amount: 8, Hold: holdNone}
	for name, c := range map[string]struct {
		claimAge           time.Duration // 0: no empty file
		processes, reports int32
	}{"new": {0, 8, 1}, "abandoned": {time.Hour, 1, 1}, "being written": {-time.Hour, 1, 0}} {
		files, err := openChargeFiles(t.TempDir(), []string{"bank-1:7401"}, hclog.NewNullLogger())
		if err != nil {
			t.Fatal(err)
		}
		path := files.path(record.ID, unchargedEnding)
		if at := time.Now().Add(-c.claimAge); c.claimAge != 0 {
			if err := errors.Join(os.WriteFile(path, nil, 0o600), os.Chtimes(path, at, at)); err != nil {
				t.Fatal(err)
			}
		}
		var reports atomic.Int32
		claim := func() {
			if files.claimReport(record, "cluster", Charge{Uncharged: 3, Err: errors.New("frozen")}) {
				reports.Add(1)
			}
		}
		var all sync.WaitGroup
		for range c.processes {
			all.Go(claim)
		}
		all.Wait()
		claim()
		text, _ := os.ReadFile(path)
		left, _ := os.ReadDir(files.dir)
		if got, err := parseCharge(text); got.chargeRecord != record || reports.Load() != c.reports || len(left) != 1 {
			t.Errorf("%s: %d reports, the files %v, and %+v: %v", name, reports.Load(), left, got, err)
		}
	}
}

func TestTwoClustersKeepTheirFilesForOneID(t *testing.T) {
	files, err := openChargeFiles(t.TempDir(), []string{"bank-1:7401"}, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	record := chargeRecord{ID: "sms-1", Account: "alice", Amount: 8, Hold: holdNone}
	for _, isFirst := range []bool{true, false} {
		for _, cluster := range []string{"us", "eu"} {
			if file, err := readCharge(files.write(record, cluster)); file.Cluster != cluster {
				t.Errorf("%s has the file %+v: %v", cluster, file, err)
			}
			if files.claimReport(record, cluster, Charge{Uncharged: 3, Err: errors.New("frozen")}) != isFirst {
				t.Errorf("%s must report its loss once", cluster)
			}
		}
	}
	if left, err := os.ReadDir(files.dir); len(left) != 4 {
		t.Errorf("the directory has %v: %v", left, err)
	}
}

// Each client writes its file before its first answer.
func TestClustersAtOneAddressKeepTheirFilesForOneID(t *testing.T) {
	files, err := openChargeFiles(t.TempDir(), []string{"bank-1:7401"}, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	record, paths := chargeRecord{ID: "sms-1", Account: "alice", Amount: 8, Hold: holdNone}, map[string]string{}
	for _, cluster := range []string{"first", "second", "third", "fourth"} {
		paths[cluster] = files.write(record, "")
		files.nameCluster(paths[cluster], record, cluster)
	}
	for cluster, path := range paths {
		if file, ok := files.read(path); !ok || file.Cluster != cluster {
			t.Errorf("%s has the file %+v", cluster, file)
		}
	}
}

func FuzzParseCharge(f *testing.F) {
	f.Add([]byte(goldenCharge))
	f.Add([]byte(`{"version":1,"id":"a","hold":"made"}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		record, err := parseCharge(text)
		if err != nil {
			return
		}
		written, err := json.Marshal(chargeFile{Version: fileVersion, chargeRecord: record.chargeRecord})
		if err != nil {
			t.Fatal(err)
		}
		if again, err := parseCharge(written); again.chargeRecord != record.chargeRecord || record.Amount < 1 || record.ID == "" {
			t.Errorf("%+v became %+v: %v", record, again, err)
		}
	})
}
