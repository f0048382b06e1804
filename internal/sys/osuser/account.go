// SPDX-License-Identifier: Apache-2.0

package osuser

// This file finds users, and says what their processes are started with.

import (
	"fmt"
	"os/user"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// Account is a user of this machine.
type Account struct {
	Name, Home string
	UID, GID   int
	Groups     []int
}

// Lookup finds a user who may run workers: not root, and not in root's group, which may read what root keeps.
func Lookup(name string) (*Account, error) {
	u, groups, err := find(name, user.Lookup)
	if err != nil {
		return nil, fmt.Errorf("%q is not a user of this machine: %w", name, err)
	}
	first, err := entryOf(u.Uid, user.LookupId)
	if err != nil {
		return nil, fmt.Errorf("look up user %s: %w", name, err)
	}
	var ids []int
	for _, text := range append([]string{u.Uid, u.Gid}, groups...) {
		id, err := strconv.Atoi(text)
		if err != nil {
			return nil, fmt.Errorf("look up user %s: %w", name, err)
		}
		ids = append(ids, id)
	}
	switch {
	case slices.Min(ids) <= 0:
		return nil, fmt.Errorf("user %s: no worker runs as root or in root's group", name)
	case first.Username != name:
		return nil, fmt.Errorf("user %s has the id of %s: the two cannot be kept apart", name, first.Username)
	}
	return &Account{Name: name, Home: u.HomeDir, UID: ids[0], GID: ids[1], Groups: ids[2:]}, nil
}

// Users are those whom workers may run as, by name. With nil all workers run as this process's user.
type Users map[string]*Account

// Of gives whom the workers of a topology's owner run as.
func (u Users) Of(owner string) (*Account, error) {
	if u != nil && u[owner] == nil {
		return nil, fmt.Errorf("its owner %q is not in this supervisor's gust.supervisor.worker.users", owner)
	}
	return u[owner], nil
}

// Process has a process start as the user, in a session of its own and so without this one's terminal.
func (a *Account) Process() *syscall.SysProcAttr {
	attr := &syscall.SysProcAttr{Setsid: true}
	if a != nil {
		attr.Credential = &syscall.Credential{Uid: uint32(a.UID), Gid: uint32(a.GID)}
		for _, group := range a.Groups {
			attr.Credential.Groups = append(attr.Credential.Groups, uint32(group))
		}
	}
	return attr
}

// Environ is what the user's processes get of this one's environment. Nobody can tell which variables are secrets, so only known ones pass.
func (a *Account) Environ(own []string) []string {
	if a == nil {
		return own
	}
	environ := []string{"HOME=" + a.Home, "USER=" + a.Name, "LOGNAME=" + a.Name}
	for _, entry := range own {
		name, _, _ := strings.Cut(entry, "=")
		if strings.HasPrefix(name, "LC_") || slices.Contains([]string{"PATH", "LANG", "TZ", "JAVA_HOME", "STORM_HOME", "GUST_STATE_SOCKET"}, name) {
			environ = append(environ, entry)
		}
	}
	return environ
}
