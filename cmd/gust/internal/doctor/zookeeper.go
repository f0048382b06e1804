// SPDX-License-Identifier: Apache-2.0

// This file checks what secures the connection to ZooKeeper.

package doctor

import (
	"context"
	"errors"
	"net"
	"strconv"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
)

// checkZookeeperSecurity reads the stores and the JAAS file, and performs the TLS handshake with each server. It does not log in,
// because that needs a session.
func checkZookeeperSecurity(ctx context.Context, in Input) []Finding {
	cfg := cluster.ConfigFrom(in.Conf)
	if !in.runs(config.DaemonNimbus) {
		cfg = cluster.ConfigFor(in.Conf, config.SupervisorChildopts)
	}
	if cfg.TLS == nil && !cfg.Authenticated() {
		return nil
	}
	f := Finding{Area: Cluster, Subject: "ZooKeeper's security", Verdict: Works, Detail: "the files and settings are usable; no login was tried"}
	err := cfg.CheckSecurity(ctx, nil, "")
	if err == nil && in.runs(config.DaemonNimbus) {
		err = cfg.CheckACLs()
	}
	if err != nil {
		f.note(Blocks, err.Error(), "Correct that, or run the check as the user of the daemons.")
		return []Finding{f}
	}
	if cfg.TLS == nil {
		return []Finding{f}
	}
	port := strconv.FormatInt(in.Conf.Int(config.StormZookeeperPort, 2181), 10)
	for _, host := range in.Conf.Strings(config.StormZookeeperServers) {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(host, port))
		if err != nil {
			continue // judgeZookeeper reports it
		}
		if err := cfg.CheckSecurity(ctx, conn, host); errors.Is(err, cluster.ErrAuthentication) {
			f.note(Blocks, err.Error(), "Correct storm.zookeeper.ssl.*, or the server's certificate.")
		} else if err != nil {
			f.note(Differs, err.Error(), "Set storm.zookeeper.port to the server's secureClientPort.")
		}
		_ = conn.Close() // no request was sent
	}
	return []Finding{f}
}
