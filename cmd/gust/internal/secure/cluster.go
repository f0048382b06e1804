// SPDX-License-Identifier: Apache-2.0

// This file keeps the record of a cluster's hosts, users, secrets and certificates.

package secure

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/internal/disk/atomicfile"
	"github.com/gust-stream/gust/internal/disk/dirlock"
	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/internal/identity/certs"
)

// The files of the authority, in a cluster's directory.
const (
	authorityDir  = "authority"
	recordFile    = "cluster.json"
	mainCAFile    = "ca.pem"
	workersCAFile = "workers-ca.pem"
)

// In the second version, supervisors have an identity of their own. A record of the first version gets it with its first host that is
// only a supervisor, because all hosts then need new settings.
const (
	recordVersion     = 1
	supervisorVersion = 2
)

// Kind says whom a certificate belongs to.
type Kind string

// The kinds.
const (
	Authority Kind = "authority"
	Host      Kind = "host"
	User      Kind = "user"
)

// Member is a host or a user.
type Member struct {
	Kind Kind   `json:"kind"`
	Name string `json:"name"`
	// Aliases are a host's further names and addresses. One such as *.example.org stands for all hosts of a domain.
	Aliases []string `json:"aliases,omitempty"`
	Admin   bool     `json:"admin,omitempty"`
	// SupervisorOnly is set for a host whose keys give only the rights of a supervisor and its logviewer.
	SupervisorOnly bool `json:"supervisorOnly,omitempty"`
}

// member adds what the authority remembers of a Member.
type member struct {
	Member
	// Password opens the key store. A renewal keeps it, so that daemons need no new conf.
	Password string `json:"password"`
	// Serials are those of all certificates that the main authority has signed for this member, because a renewed one stays valid.
	Serials []string  `json:"serials"`
	Expires time.Time `json:"expires"`
	Revoked time.Time `json:"revoked,omitzero"`
}

// Roles names the hosts that need the daemons' keys. Supervisors and logviewers do not.
type Roles struct {
	Nimbus    []string `json:"nimbus"`
	Zookeeper []string `json:"zookeeper"`
	DRPC      []string `json:"drpc,omitempty"`
	UI        []string `json:"ui,omitempty"`
	Gateway   []string `json:"gateway,omitempty"`
}

// lists returns the hosts of each role, in a fixed order.
func (r *Roles) lists() []*[]string {
	return []*[]string{&r.Nimbus, &r.Zookeeper, &r.DRPC, &r.UI, &r.Gateway}
}

func (r *Roles) hosts() (all []string) {
	for _, list := range r.lists() {
		all = append(all, *list...)
	}
	return all
}

func (r *Roles) has(host string) bool { return containsHost(r.hosts(), host) }

func containsHost(hosts []string, name string) bool {
	return slices.ContainsFunc(hosts, func(host string) bool { return strings.EqualFold(host, name) })
}

// record is the content of cluster.json.
type record struct {
	Version int       `json:"version"`
	Roles   Roles     `json:"roles"`
	Members []*member `json:"members"`
	Secrets struct {
		Zookeeper string `json:"zookeeper"`
		Logviewer string `json:"logviewer"`
		Metrics   string `json:"metrics"`
		Workers   string `json:"workers"`
	} `json:"secrets"`
}

// Cluster is the open directory of a cluster. Only one process has it open at a time.
type Cluster struct {
	dir           string
	lock          *dirlock.Lock
	record        record
	main, workers certs.Pair
}

// Open opens a directory that Create has made. The caller closes it.
func Open(dir string) (*Cluster, error) {
	c := &Cluster{dir: dir}
	if _, err := os.Stat(c.path(recordFile)); errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s does not exist; name the directory of \"gust secure init\" with --dir", c.path(recordFile))
	}
	var err error
	if c.lock, err = dirlock.Try(c.path("")); err != nil {
		return nil, err
	}
	if err := c.read(); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// Close lets other processes open the directory.
func (c *Cluster) Close() error { return c.lock.Release() }

// DirOf returns the directory that is to be copied to a host or given to a user.
func (c *Cluster) DirOf(kind Kind, name string) string {
	return filepath.Join(c.dir, string(kind)+"s", name)
}

func (c *Cluster) path(name string) string { return filepath.Join(c.dir, authorityDir, name) }

func (c *Cluster) read() error {
	path := c.path(recordFile)
	text, err := regularfile.ReadFile(path)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, &c.record); err != nil {
		return fmt.Errorf("read %s: %w", path, err)
	}
	if c.record.Version != recordVersion && c.record.Version != supervisorVersion {
		return fmt.Errorf("read %s: it has version %d, and this gust reads version %d", path, c.record.Version, supervisorVersion)
	}
	if s := c.record.Secrets; slices.Contains([]string{s.Zookeeper, s.Logviewer, s.Metrics, s.Workers}, "") || slices.Contains(c.record.Members, nil) {
		return fmt.Errorf("read %s: a secret or a member is missing", path)
	}
	for _, m := range c.record.Members {
		if err := m.check(); err != nil {
			return fmt.Errorf("read %s: %w", path, err)
		}
	}
	if c.main, err = readAuthority(c.path(mainCAFile)); err != nil {
		return err
	}
	c.workers, err = readAuthority(c.path(workersCAFile))
	return err
}

func (c *Cluster) save() error {
	if c.HasSupervisorOnly() {
		c.record.Version = supervisorVersion
	}
	text, err := json.MarshalIndent(c.record, "", "  ")
	if err != nil {
		return err
	}
	return writeSecret(c.path(recordFile), append(text, '\n'))
}

func writeSecret(path string, content []byte) error {
	return atomicfile.Write(path, path+".new", 0o600, content)
}

// current returns the members that are not revoked.
func (c *Cluster) current() []*member {
	return slices.DeleteFunc(slices.Clone(c.record.Members), func(m *member) bool { return !m.Revoked.IsZero() })
}

// HasSupervisorOnly reports whether some host is only a supervisor.
func (c *Cluster) HasSupervisorOnly() bool {
	return slices.ContainsFunc(c.record.Members, func(m *member) bool { return m.SupervisorOnly })
}

// SeparatesSupervisors reports whether the hosts' settings let in a host that is only a supervisor.
func (c *Cluster) SeparatesSupervisors() bool { return c.record.Version == supervisorVersion }

// WithDaemonKeys returns the hosts whose keys give all rights. A topology that runs there under the daemons' account can read them.
func (c *Cluster) WithDaemonKeys() (hosts []string) {
	for _, m := range c.current() {
		if m.Kind == Host && !m.SupervisorOnly {
			hosts = append(hosts, m.Name)
		}
	}
	return hosts
}

// find ignores case, as host names and some file systems do.
func (c *Cluster) find(kind Kind, name string) *member {
	for _, m := range c.current() {
		if m.Kind == kind && strings.EqualFold(m.Name, name) {
			return m
		}
	}
	return nil
}

// check refuses names that do not fit into a certificate or a path.
func (m Member) check() error {
	switch m.Kind {
	case User:
		if strings.EqualFold(m.Name, daemonUser) {
			return fmt.Errorf("%s is the daemons' user; choose another name", m.Name)
		}
		if !regexp.MustCompile(`^\w[\w.@-]{0,63}$`).MatchString(m.Name) {
			return fmt.Errorf("%.80q is not a user's name; use at most 64 letters, digits and the characters _ . @ -", m.Name)
		}
	case Host:
		hostName := regexp.MustCompile(`^\w[\w-]{0,62}(\.\w[\w-]{0,62})*$`)
		for i, name := range append([]string{m.Name}, m.Aliases...) {
			if domain, wildcard := strings.CutPrefix(name, "*."); i > 0 && wildcard && strings.Contains(domain, ".") && hostName.MatchString(domain) {
				continue
			}
			if addr, err := netip.ParseAddr(name); (err != nil || addr.Zone() != "") && (len(name) > 253 || !hostName.MatchString(name)) {
				return fmt.Errorf("%.80q is neither a host name nor an IP address", name)
			}
		}
	default:
		return fmt.Errorf("%.80q is neither a host nor a user", m.Name)
	}
	return nil
}

// Entry describes the newest certificate of an authority, a host or a user.
type Entry struct {
	Member
	Expires time.Time `json:"expires"`
	Revoked bool      `json:"revoked"`
	Dir     string    `json:"dir,omitempty"`
}

// List returns the authority, the hosts and the users, including those that are revoked.
func (c *Cluster) List() []Entry {
	entries := []Entry{{Kind: Authority, Name: c.main.Certificate.Subject.CommonName, Expires: c.main.Certificate.NotAfter}}
	for _, m := range c.record.Members {
		entries = append(entries, c.entry(m))
	}
	slices.SortStableFunc(entries, func(a, b Entry) int { return strings.Compare(string(a.Kind), string(b.Kind)) })
	return entries
}

func (c *Cluster) entry(m *member) Entry {
	e := Entry{Member: m.Member, Expires: m.Expires, Revoked: !m.Revoked.IsZero()}
	if !e.Revoked {
		e.Dir = c.DirOf(m.Kind, m.Name)
	}
	return e
}
