// SPDX-License-Identifier: Apache-2.0

// This file serves the administrative requests of "gust state".

package server

import (
	"fmt"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/wire"
)

// maxReport limits the length of a damage report, in bytes.
const maxReport = 1 << 20

func (c *client) administer(f *wire.Frame, fields *wire.Fields) error {
	if !c.server.trusted(c.peer) {
		return fmt.Errorf("%s may not administer states; only root and the state server's user may: %w", c.peer, stateapi.ErrDenied)
	}
	var name stateapi.Name
	if f.Type == wire.Remove || f.Type == wire.Restore {
		name = wire.ReadName(fields)
	}
	if err := fields.End(); err != nil {
		return err
	}
	switch f.Type {
	case wire.List:
		c.list()
	case wire.Verify:
		text := ""
		if damage := c.server.store.Verify(c.ctx); damage != nil {
			text = damage.Error()
		}
		c.out.String(text[:min(len(text), maxReport)])
		return c.ctx.Err()
	case wire.Remove:
		c.server.log.Info("remove state", zap.String("topology", name.Topology), zap.String("owner", name.Owner),
			zap.String("component_id", name.Component), zap.Int32("task", name.Task), zap.Stringer("client", c.peer))
		return c.server.store.Remove(c.ctx, name)
	case wire.Restore:
		return c.server.store.Restore(c.ctx, name)
	case wire.Snapshot:
		return c.server.store.Snapshot(c.ctx)
	default:
		return malformed("unknown request type %d", f.Type)
	}
	return nil
}

// connected returns the sessions that clients have opened on their current connections.
func (s *Server) connected() map[uint64]struct{} {
	open := map[uint64]struct{}{}
	for _, c := range s.all() {
		c.mu.Lock()
		for session := range c.sessions {
			open[session] = struct{}{}
		}
		c.mu.Unlock()
	}
	return open
}

func (c *client) list() {
	infos := c.server.states()
	c.out.U32(uint32(len(infos)))
	for i := range infos {
		infos[i].Append(&c.out)
	}
}

// States describes the machine's states, sorted by name.
func (m *Machine) States() []wire.Info { return m.server.states() }

func (s *Server) states() []wire.Info {
	open := s.connected()
	all := s.store.Namespaces()
	infos := make([]wire.Info, len(all))
	for i := range all {
		n := &all[i]
		_, connected := open[n.Session]
		infos[i] = wire.Info{
			Definition: n.Definition, Session: n.Session, Commit: n.Commit, Applied: n.Applied, Prepared: n.Prepared, TxID: n.TxID,
			Entries: n.Entries, Bytes: n.Bytes, Opened: n.Opened.UnixMilli(), Connected: connected,
		}
		if n.Damage != nil {
			infos[i].Damage = n.Damage.Error()
		}
	}
	return infos
}
