package metrics

import (
	"github.com/ballastdb/ballast/internal/resources"
	"github.com/ballastdb/ballast/server/status"
)

// limitsTable is about what can run out, other than disk space and memory.
func limitsTable() []scrapedMetric {
	return []scrapedMetric{
		gauge("ballast_resource_used", "Inodes, open files or threads in use.", func(f *status.Facts, tell emitFunc) {
			for _, c := range f.Counts {
				tell(float64(c.Used), c.Resource)
			}
		}, "resource"),
		gauge("ballast_resource_limit", "The limit of inodes, open files or threads that is nearest.", func(f *status.Facts, tell emitFunc) {
			for _, c := range f.Counts {
				tell(float64(c.Limit), c.Resource)
			}
		}, "resource"),
		gauge("ballast_resource_room", "How much of a resource is left: 1 for the current level, 0 for the others. "+
			"Levels: ample, low, tight, full. See docs/runbooks/limits.md.", func(f *status.Facts, tell emitFunc) {
			for _, c := range f.Counts {
				for _, l := range resources.Levels() {
					tell(flag(c.Level == l), c.Resource, l.String())
				}
			}
		}, "resource", "level"),
		gauge("ballast_disk_quota_exceeded", "1 while writes wait because a disk quota is used up.", func(f *status.Facts, tell emitFunc) {
			tell(flag(f.QuotaExceeded))
		}),
		gauge("ballast_connections", "Open connections to a port.", func(f *status.Facts, tell emitFunc) {
			for _, port := range f.Connections {
				tell(float64(port.Open), port.Name)
			}
		}, "listener"),
		gauge("ballast_connections_limit", "Connections that a port takes, without its reserve.", func(f *status.Facts, tell emitFunc) {
			for _, port := range f.Connections {
				tell(float64(port.Limit), port.Name)
			}
		}, "listener"),
		counter("ballast_connections_closed_total", "Connections that a full port has closed: idle ones to make room, "+
			"or refused ones if all others were at work.", func(f *status.Facts, tell emitFunc) {
			for _, port := range f.Connections {
				tell(float64(port.ClosedIdle), port.Name, "idle")
				tell(float64(port.Refused), port.Name, "refused")
			}
		}, "listener", "reason"),
	}
}
