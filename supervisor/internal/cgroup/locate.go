// SPDX-License-Identifier: Apache-2.0

package cgroup

// This file finds the group below which workers' groups are created, and prepares it.

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/sys/cgroupdir"
)

const (
	// delegated is the group that the packaged systemd unit hands to the supervisor's user. It is a sibling of the unit's own group,
	// because systemd cannot restart a service whose group has children with version 2 controllers.
	delegated = "gust-workers"
	// ownLeaf is the child group into which the supervisor moves, if version 2 needs its own group to be empty.
	ownLeaf = "supervisor"
)

// kernel is how groups are found, created and removed. Tests replace it with an imitation of version 2.
type kernel struct {
	proc         string
	mkdir, rmdir func(dir string) error
}

func realKernel() kernel {
	return kernel{proc: "/proc", mkdir: func(dir string) error { return os.Mkdir(dir, 0o755) }, rmdir: os.Remove}
}

// groupOf returns the group in which a process is for a controller. pid may be "self".
func (k kernel) groupOf(pid, controller string) (place, error) {
	dir, v2, err := cgroupdir.Find(k.proc, pid, controller)
	return place{dir: dir, v2: v2}, err
}

// base returns the group that contains storm.supervisor.cgroup.rootdir for a controller.
func (m *Manager) base(controller string) (place, error) {
	dir := m.settings.dir
	if dir == defaultDir && !exists(dir) {
		own, err := m.kernel.groupOf("self", controller)
		if err != nil {
			return own, err
		}
		if own.v2 && filepath.Base(own.dir) == ownLeaf {
			own = own.parent()
		}
		if sibling := own.parent().child(delegated); exists(filepath.Join(sibling.dir, procsFile)) {
			return sibling, nil
		}
		return own, nil
	}
	if exists(filepath.Join(dir, "cgroup.controllers")) {
		return place{dir: dir, v2: true}, nil
	}
	if files, _ := filepath.Glob(filepath.Join(dir, controller+".*")); len(files) > 0 && exists(filepath.Join(dir, procsFile)) {
		return place{dir: dir}, nil
	}
	if mount, err := filepath.EvalSymlinks(filepath.Join(dir, controller)); err == nil && exists(filepath.Join(mount, procsFile)) {
		return place{dir: mount}, nil
	}
	return place{}, fmt.Errorf("%s is %s, which is not a cgroup hierarchy with this controller", config.StormCgroupHierarchyDir, dir)
}

// prepare creates the parent groups and caps the CPU of all workers together. It returns those that can be used, even with an error.
func (m *Manager) prepare() (parents []place, err error) {
	s := m.settings
	root := strings.Trim(s.root, "/")
	switch {
	case !filepath.IsLocal(root):
		return nil, fmt.Errorf("%s is %q, which is not a path inside the hierarchy", config.StormSupervisorCgroupRootdir, s.root)
	case len(s.controllers) == 0:
		return nil, fmt.Errorf("%s lists no controller", config.StormCgroupResources)
	}
	root, err = filepath.Clean(root), s.check()
	for _, controller := range s.controllers {
		p, fault := m.base(controller)
		if fault == nil && p.v2 && !slices.Contains([]string{cpuController, memoryController, cpusetController}, controller) {
			if slices.Contains(strings.Fields(otherControllers), controller) {
				continue // Storm sets no limit with the others, and version 2 has different names for them.
			}
			fault = fmt.Errorf("the kernel has no such controller; correct %s", config.StormCgroupResources)
		}
		if fault == nil {
			p, fault = m.descend(p, root, controller)
		}
		if fault != nil {
			err = errors.Join(err, fmt.Errorf("controller %s: %w", controller, fault))
			continue
		}
		parents = withController(parents, p, controller)
		switch {
		case controller != cpuController:
		case root != ".":
			err = errors.Join(err, p.setQuota(s.capacity))
		case s.capacity > 0: // A quota on the base group would replace its owner's, and throttle whatever else runs there.
			err = errors.Join(err, fmt.Errorf("%s needs a group of its own, but %s is %q, which names the base group",
				config.SupervisorCpuCapacity, config.StormSupervisorCgroupRootdir, s.root))
		}
	}
	return parents, err
}

// withController adds a controller to the entry of its directory, because several controllers can share a hierarchy.
func withController(places []place, p place, controller string) []place {
	i := slices.IndexFunc(places, func(other place) bool { return other.dir == p.dir })
	if i < 0 {
		i, places = len(places), append(places, place{dir: p.dir, v2: p.v2})
	}
	places[i].controllers = append(slices.Clip(places[i].controllers), controller)
	return places
}

// descend creates the groups of a path below p, and makes the controller available to the children of the last.
func (m *Manager) descend(p place, path, controller string) (place, error) {
	for name := range strings.SplitSeq(path, "/") {
		if err := m.enable(p, controller); err != nil {
			return p, err
		}
		p = p.child(name)
		if err := m.create(p); err != nil {
			return p, err
		}
	}
	return p, m.enable(p, controller)
}

// create creates a group unless it exists.
func (m *Manager) create(p place) error {
	if err := m.kernel.mkdir(p.dir); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return p.inheritCpuset()
}

// enable makes a controller available to the children of a version 2 group. The kernel refuses that while the group has processes, so
// the supervisor first leaves it if it is inside.
func (m *Manager) enable(p place, controller string) error {
	const subtree = "cgroup.subtree_control"
	if !p.v2 || slices.Contains(strings.Fields(p.read(subtree)), controller) {
		return nil
	}
	if !slices.Contains(strings.Fields(p.read("cgroup.controllers")), controller) {
		return fmt.Errorf("it is not delegated to the group %s", p.dir)
	}
	self := strconv.Itoa(os.Getpid())
	if isRoot := !exists(filepath.Join(p.dir, "cgroup.type")); !isRoot && slices.Contains(strings.Fields(p.read(procsFile)), self) {
		leaf := p.child(ownLeaf)
		if err := m.create(leaf); err != nil {
			return err
		}
		if err := leaf.write(procsFile, self); err != nil {
			return err
		}
	}
	err := p.write(subtree, "+"+controller)
	if errors.Is(err, syscall.EBUSY) {
		return fmt.Errorf("the group %s has other processes, so it cannot have children with limits", p.dir)
	}
	return err
}
