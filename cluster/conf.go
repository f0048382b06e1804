// SPDX-License-Identifier: Apache-2.0

// This file reads the ZooKeeper settings from a conf.

package cluster

import (
	"net"
	"strconv"
	"time"

	"github.com/gust-stream/gust/config"
)

// ConfigFrom reads storm.zookeeper.*, and the options for ZooKeeper in nimbus.childopts. Given the stored conf of a topology, which has
// its storm.id, it returns the settings of that topology's workers.
func ConfigFrom(conf config.Conf) Config {
	if conf.Has(config.StormId) {
		return ConfigForWorker(conf, conf)
	}
	return ConfigFor(conf, config.NimbusChildopts)
}

// baseConfig reads storm.zookeeper.*.
func baseConfig(conf config.Conf) Config {
	port := strconv.FormatInt(conf.Int(config.StormZookeeperPort, 2181), 10)
	var servers []string
	for _, host := range conf.Strings(config.StormZookeeperServers) {
		servers = append(servers, net.JoinHostPort(host, port))
	}
	retry := defaultRetry()
	retry.Times = int(conf.Int(config.StormZookeeperRetryTimes, int64(retry.Times)))
	retry.Interval = time.Duration(conf.Int(config.StormZookeeperRetryInterval, retry.Interval.Milliseconds())) * time.Millisecond
	retry.Ceiling = time.Duration(conf.Int(config.StormZookeeperRetryIntervalceilingMillis, retry.Ceiling.Milliseconds())) * time.Millisecond
	return Config{
		Format:         FormatOf(conf),
		Retry:          &retry,
		Servers:        servers,
		Root:           conf.String(config.StormZookeeperRoot, "/storm"),
		SessionTimeout: time.Duration(conf.Int(config.StormZookeeperSessionTimeout, 20_000)) * time.Millisecond,
		ConnectTimeout: time.Duration(conf.Int(config.StormZookeeperConnectionTimeout, 15_000)) * time.Millisecond,
		Scheme:         conf.String(config.StormZookeeperAuthScheme, ""),
		Auth:           []byte(conf.String(config.StormZookeeperAuthPayload, "")),
		TLS:            TLSFrom(conf),
		SuperACL:       conf.String(config.StormZookeeperSuperACL, ""),
		DRPCACL:        conf.String(config.StormZookeeperDrpcACL, ""),
		SupervisorACL:  conf.String(config.GustZookeeperSupervisorACL, ""),
	}
}
