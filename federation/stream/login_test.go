// SPDX-License-Identifier: Apache-2.0

// This file tests clients that log in as a topology, over TLS.

package stream

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/stream/query"
	"github.com/gust-stream/gust/internal/netio/tlsconn"
	"github.com/gust-stream/gust/internal/testbed"
)

func accountOf(_ context.Context, id string) (Account, error) {
	account, running := map[string]Account{"local": {Secret: "l"}, "of-us": {Secret: "u", Site: "us"}, "of-asia": {Secret: "a", Site: "asia"}, "old": {}}[id]
	if !running {
		return Account{}, errors.New("the topology is not running")
	}
	return account, nil
}

func TestAPeersTopologyHasOnlyThatPeersGrants(t *testing.T) {
	eu, us := pair(t)
	ctx := t.Context()
	eu.conf[config.GustGatewayStreamsTls] = true
	eu.restart()
	testbed.Must(t, eu.Create(ctx, "private", notes()), us.Create(ctx, "theirs", notes()), us.Grant(ctx, "theirs", query.Grant{Site: "eu", Fields: []string{"n"}}))
	as := func(id, secret string) *Client {
		c := &Client{endpoint: eu.endpoint, topologyID: id, secret: secret}
		c.endpoint.Token = ""
		return c
	}
	list := func(c *Client, site string) string {
		streams, err := c.List(ctx, site)
		if err != nil {
			return err.Error()
		}
		return fmt.Sprint(len(streams), " streams")
	}
	impostor, plain := as("local", "l"), as("local", "l")
	impostor.endpoint.Certificate = tlsconn.HashOf(nil)
	plain.endpoint.Certificate = ""
	for _, c := range []struct{ got, want string }{
		{list(as("local", "l"), ""), "2 streams"},
		{list(as("of-us", "u"), ""), "1 streams"},
		{list(as("of-asia", "a"), ""), "0 streams"},
		{list(as("of-us", "u"), "us"), "1 streams"},
		{list(as("of-asia", "a"), "us"), "cannot use what site us has granted"},
		{list(as("local", "u"), ""), errLogin.Error()},
		{list(as("killed", "l"), ""), errLogin.Error()},
		{list(as("old", ""), ""), errLogin.Error()},
		{list(impostor, ""), "not the one that the gateway has published"},
		{list(plain, ""), "call the gateway"},
	} {
		if !strings.Contains(c.got, c.want) {
			t.Errorf("got %q, want %q", c.got, c.want)
		}
	}
	refused(t, as("of-us", "u").Grant(ctx, "private", query.Grant{Site: "us"}), "only site eu itself")
	_, _, err := as("of-us", "u").open(ctx, "private", request{Do: doSubscribe})
	refused(t, err, notGranted("eu/private", "us").Error())
	_, _, err = as("local", "l").open(ctx, "", request{Do: doTunnel, Peer: "us"})
	refused(t, err, "a topology cannot open a tunnel")
}

// FuzzTopologyLogin checks that no recorded input logs in, since the Hub chooses a nonce.
func FuzzTopologyLogin(f *testing.F) {
	f.Add(append([]byte("\x00\x05local"), proofOf("l", make([]byte, nonceSize))...))
	f.Add([]byte("\xff\xff"))
	f.Fuzz(func(t *testing.T, input []byte) {
		recorded := struct {
			io.Reader
			io.Writer
		}{bytes.NewReader(input), io.Discard}
		if _, err := (&Hub{accounts: accountOf}).admitTopology(t.Context(), recorded); err == nil {
			t.Error("the input was accepted")
		}
	})
}
