package datadir

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/ballastdb/ballast/internal/runas"
)

// operatorAddress is a placeholder in commands for an address that the data directory does not
// contain. StartedWith replaces it.
const operatorAddress = "ITS_OPERATOR_ADDRESS"

// StartedWith fills in the remedy's commands: file is the configuration file that names the data
// directory, empty if a flag or the environment does; operator is the member's operator address.
func (e *RefusedError) StartedWith(file, operator string) {
	e.Remedy = strings.ReplaceAll(e.Remedy, operatorAddress, operator)
	if file == "" {
		return
	}
	for _, verb := range []string{"init", "restore", "run"} { // convert-log takes no file
		command := "ballastd " + verb
		e.Remedy = strings.ReplaceAll(e.Remedy, command+" --data-dir "+e.Dir, command+" --config "+file)
	}
}

// InitCommand is the command that makes this member's data directory again, for a cluster of that
// recovery epoch.
func (d *Dir) InitCommand(epoch uint64) string { return initFor(d.root, d.identity, epoch) }

// Replace is the remedy if a member's data cannot be recovered.
func (d *Dir) Replace() string { return replaceMember(d.root) }

// RestoreBackup is the remedy if a member's state is lost and no other member is known.
func (d *Dir) RestoreBackup() string {
	restore := runas.Member(fmt.Sprintf("ballastd restore --data-dir %s --cluster-id %s --name %s BACKUP",
		d.root, d.identity.ClusterID, d.identity.Name))
	return fmt.Sprintf("if this was the cluster's only member, restore its archive or its last backup "+
		"(docs/runbooks/restore-from-backup.md): %s && %s; if others run, %s", moveAway(d.root), restore, giveUp(d.root))
}

// initCommand is the command that makes the data directory dir, for the member in its identity if
// that is readable.
func initCommand(dir string) string {
	id, err := ReadIdentity(dir)
	if err != nil {
		return runas.Member("ballastd init --data-dir " + dir + " --cluster-id UUID --name NAME")
	}
	return initFor(dir, id, id.RecoveryEpoch)
}

func initFor(dir string, id Identity, epoch uint64) string {
	command := runas.Member(fmt.Sprintf("ballastd init --data-dir %s --cluster-id %s --name %s", dir, id.ClusterID, id.Name))
	if _, err := os.Stat(filepath.Join(dir, raftName, boltName)); err == nil {
		// Not what init makes by default.
		command += " --log-store boltdb"
	}
	if epoch > 0 {
		command += fmt.Sprintf(" --recovery-epoch %d", epoch)
	}
	return command
}

// replaceMember is the remedy if a member's data is damaged or permanently gone.
func replaceMember(dir string) string {
	return "if the data cannot be brought back unchanged, " + giveUp(dir)
}

func giveUp(dir string) string {
	name := "NAME"
	if id, err := ReadIdentity(dir); err == nil {
		name = id.Name
	}
	return fmt.Sprintf("give the member up: ballast members remove %s; %s && %s; start it; "+
		"ballast members add %s; never copy files into it; keep the old data until it has the history",
		name, moveAway(dir), initCommand(dir), operatorAddress)
}

func moveAway(dir string) string { return fmt.Sprintf("mv %s %s.old", dir, dir) }
