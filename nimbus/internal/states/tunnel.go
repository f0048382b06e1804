// SPDX-License-Identifier: Apache-2.0

// Opening a tunnel through the site's gateway to another site. federation/stream/tunnel.go is the gateway's end.

package states

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/internal/netio/tlsconn"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/thrift/extension"
)

const olderGateway = "runs a release of gust that cannot export or import the states of several sites; upgrade it"

// tunnelReply is each of the gateway's two answers.
type tunnelReply struct {
	Error   string `json:"error"`
	Refused bool   `json:"refused"`
}

// openTunnel connects to the gateway of another site. An error has a code only if another try will not help.
func openTunnel(ctx context.Context, endpoint sitestore.StreamEndpoint, site string) (net.Conn, error) {
	if endpoint.Token == "" {
		return nil, errors.New("no gateway has run in the home site")
	}
	raw, err := (&net.Dialer{Timeout: sites.Patience}).DialContext(ctx, "tcp", endpoint.Address)
	if err != nil {
		return nil, fmt.Errorf("connect to the gateway of the home site: %w", err)
	}
	defer context.AfterFunc(ctx, func() { _ = raw.Close() })()
	_ = raw.SetDeadline(time.Now().Add(2 * sites.Patience)) // If the connection is closed, the next call reports it.
	conn, err := tlsconn.Pinned(raw, endpoint.Certificate)
	if err == nil {
		err = askForTunnel(conn, endpoint.Token, site)
	}
	if err != nil {
		_ = raw.Close() // the error says more
		return nil, err
	}
	return conn, nil
}

func askForTunnel(conn net.Conn, token, site string) error {
	request, err := json.Marshal(map[string]any{"version": 1, "do": "tunnel", "peer": site})
	if err != nil {
		return err
	}
	if _, err := io.WriteString(conn, token+string(request)+"\n"); err != nil {
		return fmt.Errorf("ask the gateway of the home site: %w", err)
	}
	lines := bufio.NewScanner(conn)
	for _, first := range []bool{true, false} {
		var reply tunnelReply
		if !lines.Scan() || json.Unmarshal(lines.Bytes(), &reply) != nil {
			return errors.Join(errors.New("the gateway of the home site has not answered"), lines.Err())
		}
		switch {
		case first && reply.Refused:
			return relay.Errorf(extension.Conflict, "the gateway of the home site %s", olderGateway)
		case errcode.LacksStreamKind.In(reply.Error):
			return relay.Errorf(extension.Conflict, "its gateway %s", olderGateway)
		case reply.Error != "":
			return errors.New(reply.Error)
		}
	}
	return conn.SetDeadline(time.Time{})
}
