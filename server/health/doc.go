// Package health checks whether this process hangs, and whether its disk can be written. The
// answers go to /livez, to the service manager's watchdog and into the member's status.
package health
