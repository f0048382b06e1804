// SPDX-License-Identifier: Apache-2.0

// This file checks and repairs the ACLs of existing znodes, as Storm's AclEnforcement does.
//
// Each repair sets one znode to its final ACL and never removes the daemons' access, so a crash leaves the rest to the next leader, and
// running workers keep what they need throughout. ZooKeeper's multi cannot set an ACL, so the fence is checked before each repair, not with it. A
// former leader that makes one late writes what its successor would.

package cluster

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/go-zookeeper/zk"
	"github.com/google/uuid"
	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/config"
)

// nobody is an identity that no password proves. gust's first release made it the superACL of topologies.
const nobody = "digest:nobody:none"

// ACLPolicy says what [State.VerifyACLs] does about a wrong ACL.
type ACLPolicy struct {
	// Check makes it an error that a znode is open to others than it should be (storm.nimbus.zookeeper.acls.check).
	Check bool
	// Fix replaces the ACL instead (storm.nimbus.zookeeper.acls.fixup).
	Fix bool
	// Transactional is the full path of the znode below which Trident keeps its state, or "" if that is in another ensemble.
	Transactional string
}

// aclCheck is one run of VerifyACLs.
type aclCheck struct {
	ACLPolicy

	state   *State
	daemons []zk.ACL
	// listable is true if Java workers need permission to read the znodes that they test for.
	listable bool
	repaired atomic.Int64
}

// VerifyACLs checks or repairs the ACLs of Storm's and gust's znodes. It leaves alone those of a topology whose login is not known.
//
// Whatever the policy, it lets everyone read the root and the directories whose existence a Java worker tests at its start, if the server
// requires that permission for the test. Apache ZooKeeper does since 3.8.4 and 3.9.2.
func (s *State) VerifyACLs(ctx context.Context, policy ACLPolicy) (err error) {
	if !s.Authenticated() {
		return nil
	}
	if err := s.cfg.CheckACLs(); err != nil {
		return err
	}
	c := &aclCheck{ACLPolicy: policy, state: s, daemons: []zk.ACL{grant(zk.PermAll, s.cfg.DaemonID())}}
	if err := c.prepare(ctx); err != nil {
		return fmt.Errorf("check ZooKeeper's ACLs: %w", err)
	}
	for level := []string{""}; len(level) > 0; {
		if level, err = c.visitAll(ctx, level); err != nil {
			return fmt.Errorf("check ZooKeeper's ACLs: %w", err)
		}
	}
	if count := c.repaired.Load(); count > 0 {
		s.log.Info("ACLs of znodes changed", zap.Int64("znodes", count))
	}
	if err := c.shareTransactional(ctx); err != nil {
		s.log.Warn("cannot let all topologies keep Trident's state", zap.String("znode", policy.Transactional), zap.Error(err))
	}
	return nil
}

// prepare makes sure that the repairs will not lock the daemons out, and finds out what Java workers need.
func (c *aclCheck) prepare(ctx context.Context) error {
	s := c.state
	if err := s.makeRoots(ctx); err != nil { // ZooKeeper may have been rebuilt
		return err
	}
	if err := s.prepareForSupervisors(ctx); err != nil {
		return err
	}
	if s.cfg.SuperACL != "" && s.cfg.SuperACL != s.cfg.DaemonID() {
		s.log.Warn("the daemons' digest login takes the place of a key that names another identity", zap.String("key", config.StormZookeeperSuperACL))
	}
	if id := s.cfg.DaemonID(); id != s.cfg.DigestID() && (c.Check || c.Fix) {
		_, readable, err := s.probe(ctx, id)
		if errors.Is(err, zk.ErrInvalidACL) || err == nil && !readable {
			return fmt.Errorf("%s is %s, but ZooKeeper does not know this Nimbus under that identity; "+
				"check whether the server removes the host and the realm from principals", config.StormZookeeperSuperACL, id)
		}
		if err != nil {
			return err
		}
	}
	visible, readable, err := s.probe(ctx, nobody)
	c.listable = !visible || readable // a client that passes all ACLs learns nothing from the probe
	return err
}

// probe creates a znode that is open to one identity, and reports whether this client may test for it and whether it may read it.
func (s *State) probe(ctx context.Context, identity string) (visible, readable bool, err error) {
	node := "/acl-probe-" + uuid.NewString()
	err = s.change(ctx, func() error {
		_, err := s.apply(&zk.CreateRequest{Path: s.root + node, Acl: []zk.ACL{grant(zk.PermAll, identity)}, Flags: zk.FlagEphemeral})
		return err
	})
	if err != nil && !errors.Is(err, zk.ErrNodeExists) {
		return false, false, fmt.Errorf("write %s: %w", node, err)
	}
	tested := s.call(ctx, func() error {
		_, _, err := s.conn.Exists(s.root + node)
		return err
	})
	_, read := s.get(ctx, node)
	for _, err := range []error{tested, read} {
		if err != nil && !errors.Is(err, zk.ErrNoAuth) {
			return false, false, err
		}
	}
	return tested == nil, read == nil, s.remove(ctx, node)
}

// visitAll visits znodes concurrently, and returns their children.
func (c *aclCheck) visitAll(ctx context.Context, nodes []string) (children []string, err error) {
	var mu sync.Mutex
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(maxReaders)
	for _, node := range nodes {
		group.Go(func() error {
			names, err := c.visit(ctx, node)
			_, perms := topologyRights(node)
			othersCreate := perms == zk.PermAll || c.isCreatedBySupervisors(node)
			isWrong := errors.Is(err, zk.ErrNoAuth) || errors.Is(err, errTooOpen)
			switch {
			case errors.Is(err, zk.ErrNoNode):
				return nil
			case othersCreate && isWrong:
				// A topology can change these ACLs, and that must not leave the cluster without a leader.
				c.state.log.Warn("a topology's znode has a wrong ACL", zap.String("znode", node), zap.Error(err))
				return nil
			case err != nil:
				return fmt.Errorf("%s: %w", c.state.root+node, err)
			}
			mu.Lock()
			defer mu.Unlock()
			for _, name := range names {
				child := node + "/" + name
				if node != "" || slices.Contains(roots(), child) || child == secretsDir || strings.HasPrefix(name, "gust-") {
					children = append(children, child)
				}
			}
			return nil
		})
	}
	err = group.Wait()
	return children, err
}

func (c *aclCheck) isCreatedBySupervisors(node string) bool {
	return c.state.cfg.SupervisorACL != "" && node != "" && supervisorRights(strings.TrimSuffix(path.Dir(node), "/"))&zk.PermCreate != 0
}

var errTooOpen = errors.New("its ACL is too permissive")

// visit checks or repairs one znode, and returns the names of the children that are to be visited.
func (c *aclCheck) visit(ctx context.Context, node string) ([]string, error) {
	s := c.state
	if s.root+node == "" {
		return s.children(ctx, "/") // the server's own root is not the cluster's to change
	}
	want, known := s.aclOf(node, c.daemons)
	if !known || !c.Check && !c.Fix && !testedByWorkers(node) {
		return nil, nil
	}
	found, stat, err := s.getACL(ctx, s.root+node)
	if err != nil {
		return nil, err
	}
	if !c.Fix {
		if extra := slices.IndexFunc(found, func(entry zk.ACL) bool { return !c.tolerates(node, entry, want) }); extra >= 0 && c.Check {
			user, _, _ := strings.Cut(found[extra].ID, ":")
			return nil, fmt.Errorf("%w: it admits %s:%s; correct it, or turn on %s", errTooOpen, found[extra].Scheme, user, config.StormNimbusZookeeperAclsFixup)
		}
		want = found
	}
	if c.listable && testedByWorkers(node) {
		want = extend(want, zk.WorldACL(zk.PermRead)[0])
	}
	if len(found) != len(want) || slices.ContainsFunc(want, func(entry zk.ACL) bool { return !slices.Contains(found, entry) }) {
		if err := s.setACL(ctx, s.root+node, want); err != nil {
			return nil, err
		}
		c.repaired.Add(1)
	}
	if stat.NumChildren == 0 || !c.Check && !c.Fix && node != "" {
		return nil, nil
	}
	return s.children(ctx, node)
}

// tolerates reports whether an entry of a znode's ACL gives no more than it should.
func (c *aclCheck) tolerates(node string, entry zk.ACL, want []zk.ACL) bool {
	return slices.Contains(want, entry) || c.isDaemons(entry) || testedByWorkers(node) && entry == zk.WorldACL(zk.PermRead)[0]
}

// isDaemons reports whether an entry admits only the daemons or their administrator.
func (c *aclCheck) isDaemons(entry zk.ACL) bool {
	return slices.Contains([]string{c.state.cfg.DigestID(), c.state.cfg.SuperACL, nobody}, entry.Scheme+":"+entry.ID)
}

// testedByWorkers reports whether Storm's workers test at their start that a znode exists.
func testedByWorkers(node string) bool {
	return slices.Contains([]string{
		"", assignmentsDir, stormsDir, supervisorsDir, workerBeatsDir, errorsDir, blobstoreDir, nimbusesDir, logConfigsDir, backpressureDir,
	}, node)
}

// shareTransactional lets every topology create its own znodes below Trident's root. Otherwise the first topology would create the root
// for itself alone. An ACL that admits others than the daemons is somebody's choice, and is kept.
func (c *aclCheck) shareTransactional(ctx context.Context) error {
	if c.Transactional == "" || !c.Fix {
		return nil
	}
	s, shared := c.state, extend(c.daemons, zk.WorldACL(zk.PermRead | zk.PermCreate)[0])
	found, _, err := s.getACL(ctx, c.Transactional)
	switch {
	case errors.Is(err, zk.ErrNoNode):
		return s.change(ctx, func() error {
			_, err := s.apply(&zk.CreateRequest{Path: c.Transactional, Acl: shared})
			return err
		})
	case err != nil || slices.ContainsFunc(found, func(entry zk.ACL) bool { return !c.isDaemons(entry) }):
		return err
	}
	return s.setACL(ctx, c.Transactional, shared)
}

// getACL takes a full path.
func (s *State) getACL(ctx context.Context, full string) ([]zk.ACL, *zk.Stat, error) {
	var acl []zk.ACL
	var stat *zk.Stat
	err := s.call(ctx, func() (err error) {
		acl, stat, err = s.conn.GetACL(full)
		return err
	})
	if err != nil {
		return nil, nil, err
	}
	return acl, stat, nil
}
