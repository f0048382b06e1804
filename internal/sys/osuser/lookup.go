// SPDX-License-Identifier: Apache-2.0

package osuser

// This file looks users up in /etc/passwd, and then in the machine's directory service, which a static binary cannot query itself.

import (
	"context"
	"fmt"
	"os/exec"
	"os/user"
	"strconv"
	"strings"
	"time"
)

const lookupLimit = time.Minute

func query(program string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), lookupLimit)
	defer cancel()
	out, err := exec.CommandContext(ctx, program, args...).Output()
	return strings.TrimSpace(string(out)), err
}

// entryOf returns a user. key is a name or a number, and local is the function of os/user that takes it.
func entryOf(key string, local func(string) (*user.User, error)) (*user.User, error) {
	u, err := local(key)
	if err == nil {
		return u, nil
	}
	entry, _ := query("getent", "--", "passwd", key) // the first error says that the user is unknown
	fields := strings.Split(entry, ":")
	if len(fields) != 7 {
		return nil, err
	}
	return &user.User{Username: fields[0], Uid: fields[2], Gid: fields[3], HomeDir: fields[5]}, nil
}

// find is like entryOf, and also returns the ids of the user's groups.
func find(key string, local func(string) (*user.User, error)) (*user.User, []string, error) {
	if u, err := local(key); err == nil {
		groups, err := u.GroupIds()
		return u, groups, err
	}
	u, err := entryOf(key, local)
	if err != nil {
		return nil, nil, err
	}
	groups, err := query("id", "-G", "--", u.Username)
	if err != nil {
		return nil, nil, fmt.Errorf("list the groups of %s with id: %w", u.Username, err)
	}
	return u, strings.Fields(groups), nil
}

// NameOf returns the name of the user with that id.
func NameOf(uid int) (string, error) {
	u, err := entryOf(strconv.Itoa(uid), user.LookupId)
	if err != nil {
		return "", err
	}
	return u.Username, nil
}
