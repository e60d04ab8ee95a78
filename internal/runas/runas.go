// Package runas adds the user to the commands that messages advise. A command that opens a member's
// files must run as the member's user. Root is refused by a data directory that exists, and would
// create one that the member cannot open. A test in internal/lint finds messages without the user.
package runas

import (
	"os"
	"os/user"
	"runtime"
	"sync"
)

// packageUser is the user of the packaged service.
const packageUser = "ballast"

// firstLoginUID is the lowest uid that Linux distributions give to a person.
const firstLoginUID = 1000

// Member returns a command for a message of ballastd, which knows the member's user: its own.
func Member(command string) string { return User(serviceUser(), command) }

// Remote returns a command for a message of a program that cannot know how the member runs. The
// result ends with a remark in brackets, so it belongs at the end of a clause.
func Remote(command string) string {
	return User(packageUser, command) +
		" (if ballastd runs as another user, name that user; in a container or under ballast dev, omit the runuser prefix)"
}

// User returns a command that root can paste to run it as that user. If name is empty, it returns
// the command unchanged.
func User(name, command string) string {
	if name == "" {
		return command
	}
	return "runuser -u " + name + " -- " + command
}

var serviceUser = sync.OnceValue(func() string {
	if runtime.GOOS != "linux" || !readerIsAnotherUser(os.Geteuid(), os.Getenv, exists) {
		return ""
	}
	current, err := user.Current()
	if err != nil {
		return "" // runuser needs a name
	}
	return current.Username
})

// readerIsAnotherUser reports whether a process runs under an account that its operator does not
// log in to. If a person starts a member, as with ballast dev, runuser would fail for that person.
// In a container, exec runs a command as the member's user.
func readerIsAnotherUser(uid int, getenv func(string) string, exists func(path string) bool) bool {
	inContainer := getenv("KUBERNETES_SERVICE_HOST") != "" || exists("/.dockerenv") || exists("/run/.containerenv")
	if uid == 0 || inContainer && !exists("/run/systemd/system") { // a container with systemd is run like a host
		return false
	}
	return uid < firstLoginUID || getenv("NOTIFY_SOCKET") != ""
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
