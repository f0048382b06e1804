// SPDX-License-Identifier: Apache-2.0

// This file creates a cluster, and adds, renews and revokes its members.

package secure

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/internal/disk/dirlock"
)

// Create makes the authorities in dir, and the directories of the members with certificates that are valid for a number of days.
// A host without a role gets only the keys of a supervisor. It never overwrites an authority. The caller closes the Cluster.
func Create(dir string, members []Member, roles Roles, days int) (*Cluster, error) {
	c := &Cluster{dir: dir, record: record{Version: supervisorVersion, Roles: roles}}
	added, err := c.admit(members, roles)
	if err != nil {
		return nil, err
	}
	for _, name := range roles.hosts() {
		if c.find(Host, name) == nil {
			return nil, fmt.Errorf("%.80q is not one of the hosts; add it to --hosts, so that it gets a certificate", name)
		}
	}
	s := &c.record.Secrets
	s.Zookeeper, s.Logviewer, s.Metrics, s.Workers = rand.Text(), rand.Text(), rand.Text(), rand.Text()
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	if err := os.Mkdir(c.path(""), 0o700); errors.Is(err, fs.ErrExist) {
		return nil, fmt.Errorf("%s exists, and an authority is never overwritten; use \"gust secure add-host\", \"add-user\" or \"renew\", or another --dir", c.path(""))
	} else if err != nil {
		return nil, err
	}
	if c.lock, err = dirlock.Try(c.path("")); err != nil {
		return nil, err
	}
	if err = c.createAuthorities(); err == nil {
		_, err = c.issue(added, days)
	}
	if err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// admit adds members to the record in memory. The hosts among them get the daemons' keys only if they have one of the roles.
func (c *Cluster) admit(members []Member, roles Roles) (added []*member, err error) {
	for _, m := range members {
		if err := m.check(); err != nil {
			return nil, err
		}
		if c.find(m.Kind, m.Name) != nil {
			return nil, fmt.Errorf("the cluster already has the %s %s", m.Kind, m.Name)
		}
		if m.Kind == User && strings.EqualFold(m.Name, supervisorUser) {
			return nil, fmt.Errorf("%s is the supervisors' user; choose another name", m.Name)
		}
		if m.SupervisorOnly && roles.has(m.Name) {
			return nil, fmt.Errorf("%s runs a daemon that needs the daemons' keys, so it cannot be only a supervisor", m.Name)
		}
		if m.Kind == Host && c.SeparatesSupervisors() {
			m.SupervisorOnly = !roles.has(m.Name)
		}
		if m.SupervisorOnly && c.find(User, supervisorUser) != nil {
			return nil, fmt.Errorf("a user has the name %s, which supervisors need; revoke that user first", supervisorUser)
		}
		added = append(added, &member{Member: m, Password: rand.Text()})
		c.record.Members = append(c.record.Members, added[len(added)-1])
	}
	return added, nil
}

// Add gives certificates to new members, and adds hosts to the roles. An existing host may get a further role. It keeps its
// certificate, unless that is a supervisor's or lacks one of the given aliases.
func (c *Cluster) Add(members []Member, roles Roles, days int) ([]Entry, error) {
	all := c.record.Roles
	for i, more := range roles.lists() {
		list := all.lists()[i]
		for _, name := range *more {
			if containsHost(*list, name) {
				return nil, fmt.Errorf("%s already has this role", name)
			}
			*list = append(*list, name)
		}
	}
	var fresh []Member
	var changed []*member
	for _, m := range members {
		host := c.find(Host, m.Name)
		if host == nil || !roles.has(m.Name) {
			fresh = append(fresh, m)
			continue
		}
		if err := m.check(); err != nil {
			return nil, err
		}
		aliases := slices.DeleteFunc(slices.Clone(m.Aliases), func(alias string) bool { return slices.Contains(host.Aliases, alias) })
		if host.SupervisorOnly {
			host.Password = rand.Text() // Topologies could read the old one.
		}
		if host.SupervisorOnly || len(aliases) > 0 {
			changed = append(changed, host)
		}
		host.SupervisorOnly = false
		host.Aliases = append(host.Aliases, aliases...)
	}
	added, err := c.admit(fresh, roles)
	if err != nil {
		return nil, err
	}
	c.record.Roles = all
	return c.issue(append(changed, added...), days)
}

// Renew gives new keys and certificates to the named members, or to all if there are no names. The old ones stay valid until they expire.
func (c *Cluster) Renew(names []string, days int) ([]Entry, error) {
	chosen := c.current()
	if len(names) > 0 {
		chosen = nil
	}
	for _, name := range names {
		found := slices.DeleteFunc([]*member{c.find(Host, name), c.find(User, name)}, func(m *member) bool { return m == nil })
		if len(found) == 0 {
			return nil, fmt.Errorf("the cluster has no host or user %.80q; \"gust secure ls\" lists them", name)
		}
		for _, m := range found {
			if !slices.Contains(chosen, m) {
				chosen = append(chosen, m)
			}
		}
	}
	return c.issue(chosen, days)
}

// Revoke puts all certificates that a user has ever been given on the revocation list in the hosts' directories. Revoking a user again
// only writes those directories again.
func (c *Cluster) Revoke(name string) (Entry, error) {
	m := c.find(User, name)
	if m != nil {
		m.Revoked = time.Now().UTC().Truncate(time.Second)
	} else if i := slices.IndexFunc(c.record.Members, func(m *member) bool { return m.Kind == User && m.Name == name }); i >= 0 {
		m = c.record.Members[i]
	} else {
		return Entry{}, fmt.Errorf("the cluster has no user %.80q; \"gust secure ls\" lists them", name)
	}
	if _, err := c.issue(nil, 0); err != nil {
		return Entry{}, err
	}
	return c.entry(m), os.RemoveAll(c.DirOf(User, m.Name))
}

// issue signs certificates for some members, and brings the directories of all members up to date.
//
// The record is saved before any certificate is written, so that no certificate exists which Revoke does not know. A crash before
// that changes nothing. A crash after it leaves some directories old or incomplete, and Renew writes them again.
func (c *Cluster) issue(members []*member, days int) ([]Entry, error) {
	keys := map[*member]files{}
	entries := []Entry{}
	for _, m := range members {
		var err error
		if keys[m], err = c.sign(m, time.Now().AddDate(0, 0, days)); err != nil {
			return nil, err
		}
		entries = append(entries, c.entry(m))
	}
	if err := c.save(); err != nil {
		return nil, err
	}
	trust, err := c.trustFiles()
	if err != nil {
		return nil, err
	}
	for _, m := range c.current() {
		for _, part := range []files{keys[m], trust[m.Kind], c.confFiles(m)} {
			if err := part.write(c.DirOf(m.Kind, m.Name)); err != nil {
				return nil, err
			}
		}
	}
	return entries, nil
}
