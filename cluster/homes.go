// SPDX-License-Identifier: Apache-2.0

// This file tells apart the supervisors that share a login and a certificate, as those of the Helm chart do.
//
// Each has a secret on its own disk. As a second login, that opens its home, which package znode describes. Its entry has the secret's
// hash, so that it can also prove to Nimbus who it is.

package cluster

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/go-zookeeper/zk"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/znode"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	homeUser = "gust-home"
	hashMeta = "gust.own.hash"
)

// HasHomes reports whether supervisors need secrets of their own.
func (s *State) HasHomes() bool { return s.Authenticated() && s.cfg.SupervisorACL != "" }

// HasHomes tells package znode the same.
func (n nodes) HasHomes() bool { return n.state.HasHomes() }

// LogInToHome adds the login of a supervisor's secret to this session and to all later ones. Call it before the supervisor writes anything.
func (s *State) LogInToHome(ctx context.Context, secret string) error {
	login := homeUser + ":" + secret
	if err := s.call(ctx, func() error { return s.conn.AddAuth(digestScheme, []byte(login)) }); err != nil {
		return fmt.Errorf("log in to the cluster state with the supervisor's secret: %w", err)
	}
	s.homeOwner.Store(new(digestID(login)))
	return nil
}

// homeACL is aclOf for a home and the znodes in it. Only the supervisor itself knows that ACL.
func (s *State) homeACL(shared []zk.ACL) (acl []zk.ACL, known bool) {
	owner := s.homeOwner.Load()
	if owner == nil {
		return shared, false
	}
	return extend(shared, grant(zk.PermAll, *owner)), true
}

func isInHome(node string) bool { return strings.HasPrefix(node, znode.HomesDir+"/") }

// setHomeEntry writes a supervisor's entry into its home, if the cluster has homes.
func (s *State) setHomeEntry(ctx context.Context, id string, data []byte) error {
	home, err := znode.Home(s.Nodes(), id)
	if err != nil || home == "" {
		return err
	}
	err = s.setEphemeral(ctx, home+"/"+znode.EntryName(supervisorsDir), data)
	if errors.Is(err, zk.ErrNoAuth) {
		return fmt.Errorf("%w; if this supervisor has lost its secret, an administrator must delete the znode %s", err, s.root+home)
	}
	return err
}

// noteIgnored logs the entries that were written under the id of a supervisor, but without its secret.
func (s *State) noteIgnored(ctx context.Context, believed map[string]*storm.SupervisorInfo, considered []string) {
	if !s.HasHomes() || len(believed) == len(considered) {
		return
	}
	listed, _ := s.children(ctx, supervisorsDir) // This is only a diagnosis.
	for _, id := range listed {
		if believed[id] == nil && slices.Contains(considered, id) {
			s.log.Warn("ignoring an entry that lacks the secret of its supervisor; if that was downgraded, delete its home",
				zap.String("node", id), zap.String("znode", s.root+znode.HomesDir+"/"+id))
		}
	}
}

// SetSecretHash notes in a supervisor's entry how its secret is recognized.
func SetSecretHash(info *storm.SupervisorInfo, secret string) {
	setMeta(info, hashMeta, hashOf(secret))
}

// MatchesSecret reports whether a secret is that of a supervisor. Any is, if the supervisor has none.
func MatchesSecret(info *storm.SupervisorInfo, secret string) bool {
	hash := info.SchedulerMeta[hashMeta]
	return hash == "" || hash == hashOf(secret)
}

func hashOf(secret string) string {
	sum := sha256.Sum256([]byte(secret))
	return hex.EncodeToString(sum[:])
}
