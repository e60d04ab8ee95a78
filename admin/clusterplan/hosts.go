package clusterplan

import (
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
)

// FormerHost is a host that has left the plan. Its number is never given to another host, because
// the cluster may still list its member.
type FormerHost struct {
	Host   string `json:"host"`
	Number int    `json:"number"`
	// Successor is the host that has its workers. Empty: no host took its place.
	Successor string `json:"successor,omitempty"`
	// Stopped means that ballast cluster apply has stopped the host's services.
	Stopped bool `json:"stopped,omitempty"`
	// Removed means that ballast cluster apply has begun to remove the host's member, whose
	// certificate must then be withdrawn. A member that a restore has left behind keeps its
	// certificate, because it stops writing only if it can reach the restored cluster.
	Removed bool `json:"removed,omitempty"`
}

// canonical returns the same text for all spellings of a host.
func canonical(host string) string {
	if ip := net.ParseIP(host); ip != nil {
		return ip.String()
	}
	return strings.ToLower(host)
}

// in returns a function that reports whether a host is in the list.
func in(list ...string) func(host string) bool {
	return func(host string) bool {
		return slices.ContainsFunc(list, func(other string) bool { return canonical(other) == canonical(host) })
	}
}

// MemberName returns the name of the member with this number.
func (p Plan) MemberName(number int) string { return fmt.Sprintf("%s-%d", p.Name, number) }

// OperatorAddress returns the address at which ballast members finds the member on a host.
func OperatorAddress(host string) string { return net.JoinHostPort(host, operatorPort) }

// ClientAddresses returns the addresses at which callers find the members.
func (p Plan) ClientAddresses() []string { return strings.Split(p.addresses(clientPort), ",") }

// setHosts gives the plan these hosts, and returns the hosts that have left. A new host takes the
// position of one that leaves, so that no other host's workers move. If more hosts leave than come,
// the pairs would be a guess, and no host has a successor.
func (p *Plan) setHosts(hosts []string, isWithdrawn func(member string) bool) (left []FormerHost) {
	added := slices.DeleteFunc(slices.Clone(hosts), in(p.Hosts...))
	paired := len(hosts) >= len(p.Hosts)
	before, numbers := p.Hosts, p.Numbers
	highest := 0
	for _, number := range numbers {
		highest = max(highest, number)
	}
	for _, f := range p.Former {
		highest = max(highest, f.Number)
	}
	p.Hosts, p.Numbers = nil, nil
	add := func(host string) {
		// A host that returns gets its old folder, so a mistake in --hosts can be undone. If its
		// certificate is withdrawn, it needs a new name.
		entry := FormerHost{Host: host, Number: highest + 1}
		if i := p.formerIndex(host); i >= 0 {
			if !isWithdrawn(p.MemberName(p.Former[i].Number)) {
				entry = p.Former[i]
			}
			p.Former = slices.Delete(p.Former, i, i+1)
		}
		highest = max(highest, entry.Number)
		p.Hosts, p.Numbers = append(p.Hosts, entry.Host), append(p.Numbers, entry.Number)
	}
	for i, host := range before {
		if in(hosts...)(host) {
			p.Hosts, p.Numbers = append(p.Hosts, host), append(p.Numbers, numbers[i])
			continue
		}
		former := FormerHost{Host: host, Number: numbers[i]}
		if paired {
			add(added[0])
			former.Successor, added = p.Hosts[i], added[1:]
		}
		for j := range p.Former {
			if p.Former[j].Successor == host {
				p.Former[j].Successor = former.Successor
			}
		}
		left = append(left, former)
	}
	for _, host := range added {
		add(host)
	}
	p.Former = append(p.Former, left...)
	return left
}

// formerIndex returns a host's position in Former, or -1.
func (p Plan) formerIndex(host string) int {
	return slices.IndexFunc(p.Former, func(f FormerHost) bool { return in(f.Host)(host) })
}

// place returns the workers with each former host replaced by its successor.
func (p Plan) place(workers Workers) (Workers, error) {
	placed := Workers{}
	for _, name := range slices.Sorted(maps.Keys(workers)) {
		w := workers[name]
		w.Hosts = nil
		for _, host := range workers[name].Hosts {
			if i := p.formerIndex(host); i >= 0 {
				host = p.Former[i].Successor
				if host == "" {
					return nil, fmt.Errorf("the worker %s is planned for %s, which is not in --hosts any more and was not replaced by another host: "+
						"use --workers to give the worker other hosts", name, p.Former[i].Host)
				}
			}
			if !slices.Contains(w.Hosts, host) {
				w.Hosts = append(w.Hosts, host)
			}
		}
		placed[name] = w
	}
	return placed, nil
}

// retireFolders takes the workers out of the folders of former hosts. If such a host still runs,
// installing its folder stops them. A folder that an operator has deleted stays deleted.
func (w *writer) retireFolders() error {
	for _, former := range w.Former {
		f := Folder{Name: w.MemberName(former.Number), Host: former.Host, ClusterID: ClusterID{w.ClusterID}}
		if !exists(w.path(f.Name, folderFile)) {
			continue
		}
		if err := w.installable(&f, nil); err != nil {
			return err
		}
	}
	return nil
}
