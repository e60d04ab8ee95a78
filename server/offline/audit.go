package offline

import (
	"encoding/json"
	"os"
	"os/user"
	"strconv"
	"time"
	"uuid"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/internal/vfs"
	"github.com/ballastdb/ballast/server/audit"
	"github.com/ballastdb/ballast/server/datadir"
)

// restoreRecord is what the audit log says about a restore.
type restoreRecord struct {
	// Source is "backup" or "archive".
	Source        string    `json:"source"`
	SourceCluster uuid.UUID `json:"source_cluster"`
	// Sequence, LogTime and Index are those of the restored state.
	Sequence   uint64    `json:"sequence"`
	LogTime    time.Time `json:"log_time"`
	Index      uint64    `json:"index"`
	KeepTokens bool      `json:"keep_tokens"`
}

// recoveryRecord is what the audit log says about a recovery from a lost majority.
type recoveryRecord struct {
	Index   uint64 `json:"index"`
	GivenUp string `json:"given_up"`
}

// record writes an action on a stopped member's data into its audit log. No certificate says who
// acts, so the line has the user of this process and the name of this host.
func record(layout datadir.Layout, action string, details any) error {
	request, err := json.Marshal(details)
	if err != nil {
		return err
	}
	log, err := audit.Open(vfs.OS{}, layout.Audit())
	if err != nil {
		return err
	}
	login := strconv.Itoa(os.Getuid()) // a container may have no name for it
	if current, err := user.Current(); err == nil {
		login = current.Username
	}
	host, _ := os.Hostname() // empty if there is none
	return log.Append(audit.Entry{
		ID: uuid.New().String(), Time: time.Now().UTC(), By: "user " + login, From: host, Call: action, Request: string(request),
		Outcome: codes.OK.String(),
	})
}
