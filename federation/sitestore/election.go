// SPDX-License-Identifier: Apache-2.0

// This file holds the znodes with which a site elects one of its gateways, and fences the writes of the others.
//
// A term is the time for which one gateway is active. It lasts exactly as long as an ephemeral znode that is named after it.
// One transaction creates that znode, removes the previous term's, and replaces the record of the active gateway, provided
// that the record has not changed since it was read. At most one term therefore lasts at any time, and one that has ended never
// begins again. Each write of the active gateway checks the term's znode in the same transaction.

package sitestore

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"

	"github.com/go-zookeeper/zk"

	"github.com/gust-stream/gust/internal/znode"
)

// ErrTermEnded is the error of a write by a gateway that is no longer the active one.
var ErrTermEnded = errors.New("this gateway is no longer the site's active gateway")

// GatewayID identifies one of a site's gateways.
type GatewayID struct {
	// Host is where the site's workers reach it. Disk is a random id that is stored with its data.
	Host string `json:"host"`
	Disk string `json:"disk"`
}

// ActiveGateway is the gateway that was elected last. Its term may have ended.
type ActiveGateway struct {
	GatewayID
	// Term grows with each election. It is 0 if there has been none.
	Term uint64 `json:"term"`
	// Port is where it listens for the site's standby gateways.
	Port int `json:"port"`
	// Changes is the number of writes to the record, as ActiveGateway has read it.
	Changes int32 `json:"-"`
}

// ActiveGateway returns the result of the last election.
func (s *Store) ActiveGateway(ctx context.Context) (ActiveGateway, error) {
	active, changes, err := znode.ReadJSON[ActiveGateway](ctx, s.nodes, activeGatewayNode)
	active.Changes = changes
	return active, err
}

// WatchActiveGateway calls changed with the result of the last election, at once and after each change, until ctx ends. A record
// that is missing or cannot be decoded is empty.
func (s *Store) WatchActiveGateway(ctx context.Context, changed func(ActiveGateway)) error {
	return watchJSON(ctx, s.nodes, activeGatewayNode, changed)
}

func watchJSON[T any](ctx context.Context, nodes znode.Conn, node string, changed func(T)) error {
	return nodes.WatchData(ctx, node, func(data []byte) {
		value, _ := znode.UnpackJSON[T](data) // the value is empty after an error
		changed(value)
	})
}

func termNode(term uint64) string { return termsDir + "/" + strconv.FormatUint(term, 10) }

// TermLasts reports whether a term still lasts. The answer is never outdated, even if
// this client's server lags behind its ensemble.
func (s *Store) TermLasts(ctx context.Context, term uint64) (bool, error) {
	var exists bool
	conn := s.nodes.ZK()
	if err := s.nodes.Read(ctx, func() (err error) {
		if _, err = conn.Sync(s.nodes.Root() + termsDir); err == nil || errors.Is(err, zk.ErrNoNode) {
			exists, _, err = conn.Exists(s.nodes.Root() + termNode(term))
		}
		return err
	}); err != nil {
		return false, fmt.Errorf("read %s: %w", termNode(term), err)
	}
	return exists, nil
}

// WatchTerms calls changed at once, and whenever a term begins or ends, until ctx ends.
func (s *Store) WatchTerms(ctx context.Context, changed func()) error {
	return s.nodes.WatchChildren(ctx, termsDir, changed)
}

// BeginTerm makes next the active gateway, unless there has been an election since previous was read. With depose, it ends the
// previous term, which must still last. Without it, the caller must have seen that the previous term has ended.
func (s *Store) BeginTerm(ctx context.Context, previous, next ActiveGateway, depose bool) error {
	data, err := znode.PackJSON(next)
	if err != nil {
		return err
	}
	if err := s.nodes.Mkdir(ctx, termsDir); err != nil {
		return err
	}
	root, acl := s.nodes.Root(), s.nodes.ACL()
	var record any = &zk.SetDataRequest{Path: root + activeGatewayNode, Data: data, Version: previous.Changes - 1}
	if previous.Changes == 0 {
		record = &zk.CreateRequest{Path: root + activeGatewayNode, Data: data, Acl: acl}
	}
	requests := []any{record, &zk.CreateRequest{Path: root + termNode(next.Term), Data: []byte(next.Host), Acl: acl, Flags: zk.FlagEphemeral}}
	if depose {
		requests = append(requests, &zk.DeleteRequest{Path: root + termNode(previous.Term), Version: -1})
	}
	if err := transact(ctx, s.nodes, requests...); err != nil {
		return fmt.Errorf("write %s: %w", activeGatewayNode, err)
	}
	return nil
}

func transact(ctx context.Context, nodes znode.Conn, requests ...any) error {
	return nodes.Write(ctx, func() error { return nodes.Multi(requests...) })
}

// EndTerm ends a term, so that a standby need not wait until the session expires.
func (s *Store) EndTerm(ctx context.Context, term uint64) error {
	return s.nodes.Remove(ctx, termNode(term))
}

// During returns a Store for the active gateway, whose Set methods fail with ErrTermEnded once the term has ended.
func (s *Store) During(term uint64) *Store { return &Store{nodes: fenced{s.nodes, term}} }

// fenced makes each Set conditional on a term.
type fenced struct {
	znode.Conn
	term uint64
}

func (f fenced) Set(ctx context.Context, node string, data []byte) error {
	if err := znode.CheckSize(node, len(data)); err != nil {
		return err
	}
	check := &zk.CheckVersionRequest{Path: f.Root() + termNode(f.term), Version: -1}
	err := transact(ctx, f.Conn, check, &zk.SetDataRequest{Path: f.Root() + node, Data: data, Version: -1})
	if errors.Is(err, zk.ErrNoNode) { // either the term's znode is missing, or the one to write
		if err := f.Mkdir(ctx, path.Dir(node)); err != nil {
			return err
		}
		err = transact(ctx, f.Conn, check, &zk.CreateRequest{Path: f.Root() + node, Data: data, Acl: f.ACL()})
	}
	switch {
	case err == nil:
		return nil
	case errors.Is(err, zk.ErrNodeExists):
		return f.Set(ctx, node, data)
	case errors.Is(err, zk.ErrNoNode):
		err = ErrTermEnded
	}
	return fmt.Errorf("write %s: %w", node, err)
}

// ProofWithTerm appends a gateway's term to the result of GatewayProof, so that Nimbus can refuse a gateway that has been
// replaced. It appends nothing for the term 0.
func ProofWithTerm(proof []byte, term uint64) []byte {
	if term == 0 {
		return proof
	}
	return binary.BigEndian.AppendUint64(slices.Clip(proof), term)
}

// SplitProof is the inverse of ProofWithTerm.
func SplitProof(whole []byte) (proof []byte, term uint64) {
	if len(whole) != sha256.Size+8 {
		return whole, 0
	}
	return whole[:sha256.Size], binary.BigEndian.Uint64(whole[sha256.Size:])
}
