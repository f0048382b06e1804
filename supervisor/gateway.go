// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file delays the workers of a multi-site topology until the site's gateway answers. Otherwise they would wait for it
// without reporting why.

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"time"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/sys/clock"
)

// gatewayPatience is how long one launch waits; the slot tries again.
const gatewayPatience = 5 * time.Second

// gatewayOf returns the address of one of the topology's ports at the gateway, or "" if it has none. One is enough,
// because the gateway opens them together.
func (s *Supervisor) gatewayOf(topologyID string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if a := s.assignments[topologyID]; a != nil {
		for _, at := range a.ExecutorNodePort {
			if at != nil && len(at.Port) > 0 && multisite.IsSiteNode(at.Node) {
				return net.JoinHostPort(a.NodeHost[at.Node], strconv.FormatInt(at.Port[0], 10))
			}
		}
	}
	return ""
}

func awaitGateway(ctx context.Context, address string) error {
	if address == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, gatewayPatience)
	defer cancel()
	for {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		if err == nil {
			return conn.Close()
		}
		if clock.Wait(ctx, gatewayPatience/100) != nil {
			return fmt.Errorf("the topology spans sites and gust gateway does not answer: %w", err)
		}
	}
}
