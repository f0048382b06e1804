// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file checks that a user can neither see nor touch what belongs to the other.

package secure_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/localstate"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/client"
	"github.com/gust-stream/gust/stateapi/server"
)

func otherThan(user string) string { return map[string]string{first: second, second: first}[user] }

// refused checks that a command fails, and says why.
func (c *cluster) refused(reason string) func(string, error) {
	return func(out string, err error) {
		c.t.Helper()
		if err == nil || !strings.Contains(out, reason) {
			c.t.Errorf("a command was not refused with %q: %v\n%s", reason, err, out)
		}
	}
}

// apart tries the topology, its logs, its files and its owner's blob as both users.
func (c *cluster) apart(t topology) {
	c.t.Helper()
	w, other, blob := c.workers(t)[0], otherThan(t.owner), "blob-of-"+t.owner
	c.ok(c.gust(t.owner, "topology", t.name))
	c.refused("not authorized")(c.gust(other, "topology", t.name))
	c.refused("not authorized")(c.storm(other, "kill", t.name, "-w", "0"))

	for daemon, path := range map[string]string{
		"ui": "/api/v1/topology/" + w.topologyID, "logviewer": "/api/v1/download?file=" + w.topologyID + "/" + w.port + "/worker.log",
	} {
		for user, want := range map[string]string{t.owner: "200", other: "403"} {
			if status, body := c.get(user, daemon, path); status != want || want == "200" && !strings.Contains(body, t.name) {
				c.t.Errorf("the %s answers %s to %s for %s: %.300s", daemon, status, user, path, body)
			}
		}
	}

	if out := c.ok(c.storm(t.owner, "blobstore", "cat", blob)); !strings.Contains(out, "words of "+t.owner) {
		c.t.Errorf("%s holds %q", blob, out)
	}
	c.refused("access to " + blob)(c.storm(other, "blobstore", "cat", blob))
	c.refused("access to " + blob)(c.storm(other, "blobstore", "set-acl", "-s", "o::rwa", blob))
	c.refused("belongs to topology")(c.storm(other, "blobstore", "cat", w.topologyID+"-stormconf.ser"))
	if out := c.ok(c.storm(other, "blobstore", "list")); strings.Contains(out, blob) || !strings.Contains(out, "blob-of-"+other) {
		c.t.Errorf("the blobs of %s are:\n%s", other, out)
	}
	c.filesApart(w, t.owner)
}

func (c *cluster) filesApart(w worker, owner string) {
	c.t.Helper()
	open := func(user, path string, flag int) error {
		return c.account(user).Do(func() error {
			f, err := os.OpenFile(path, flag, 0o600)
			if err != nil {
				return err
			}
			return f.Close()
		})
	}
	layout := localstate.Layout{Local: c.path("local")}
	if err := open(owner, filepath.Join(layout.Worker(w.id), "words"), os.O_RDONLY); err != nil {
		c.t.Errorf("a worker cannot read its blob: %v", err)
	}
	if err := open(owner, filepath.Join(layout.Topology(w.topologyID), "trap"), os.O_CREATE); !errors.Is(err, fs.ErrPermission) {
		c.t.Errorf("%s can write where root does: %v", owner, err)
	}
	for _, dir := range []string{
		layout.Worker(w.id), layout.Topology(w.topologyID), layout.UserFiles(owner), c.logs(w),
		c.path("local", "blobs"), c.path("local", "nimbus"), c.path("local", "state"), server.MemoryDir(c.path("local", "state")),
	} {
		testbed.Must(c.t, filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
			if err == nil && entry.Type().IsRegular() && open(otherThan(owner), path, os.O_RDONLY) == nil {
				c.t.Errorf("%s can read %s", otherThan(owner), path)
			}
			if path != dir && errors.Is(err, fs.ErrNotExist) {
				return nil // heartbeats come and go
			}
			return err
		}))
	}
}

// statesApart tries a topology's keyed state as both users, through Nimbus and through the machine's state server.
func (c *cluster) statesApart(t topology) {
	c.t.Helper()
	other, socket := otherThan(t.owner), server.MachineConfig{Dir: c.path("local", "state")}.SocketPath()
	c.await("the state of "+t.name+" to be listed", func() bool { return strings.Contains(c.ok(c.gust(t.owner, "state", "ls")), t.name) })
	if out := c.ok(c.gust(other, "state", "ls")); strings.Contains(out, t.name) {
		c.t.Errorf("%s sees the state of %s:\n%s", other, t.name, out)
	}
	c.refused("may not administer states")(c.gust(other, "state", "show", t.name, "--socket", socket))
	state := stateapi.Definition{Topology: t.name, Owner: t.owner, Component: "linked", Tasks: 1, Shards: 1}
	err := c.account(other).Do(func() error {
		s, err := client.Open(c.t.Context(), client.Config{Socket: socket}, state)
		if err != nil {
			return err
		}
		return s.Close()
	})
	if !errors.Is(err, stateapi.ErrDenied) {
		c.t.Errorf("%s opens the state of %s: %v", other, t.name, err)
	}
}
