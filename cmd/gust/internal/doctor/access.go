// SPDX-License-Identifier: Apache-2.0

// This file decides where daemons listen if some of their ports have no login, and whether they start at all.

package doctor

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/netio/trust"
)

// Access is that decision.
type Access struct {
	// Open lists the ports without a login that other hosts could reach.
	Open []OpenPort
	// Bind is the address to listen on, or "" for all.
	Bind string
	// LoopbackName is the machine's name in a cluster of one machine, and "" in any other.
	LoopbackName string
	// Outside is the setting that leads beyond this machine although no network is trusted, or "".
	Outside string
}

// DecideAccess applies the rule to a conf and to the value of --bind.
//
// Daemons whose ports all have a login, or that have trusted networks, listen where they are told to. Any others keep to loopback if all
// of their hosts are loopback hosts, and else do not start.
func DecideAccess(conf config.Conf, sources config.Sources, daemons config.Daemon, bind string) Access {
	a := Access{Open: OpenPorts(conf, daemons, bind), Bind: bind}
	if len(conf.Strings(config.GustTrustedNetworks)) > 0 {
		return a
	}
	if len(a.Open) == 0 && !trust.IsLoopback(bind) {
		return a
	}
	keys := config.HostKeys()
	if from := sources.Of[config.UiHost]; from != "" && from != "defaults" && len(OpenPorts(conf, daemons&config.DaemonUI, bind)) > 0 {
		keys = append(keys, config.UiHost)
	}
	hosts, outside := loopbackHosts(conf, keys)
	switch {
	case bind != "" && !trust.IsLoopback(bind):
		a.Outside = "--bind is " + bind
	case outside != "" && bind == "":
		a.Outside = outside
	case outside == "":
		a.Bind = cmp.Or(bind, soleAddress(hosts))
		a.LoopbackName = "localhost"
		if a.Bind != "" && a.Bind != localhostAddress {
			a.LoopbackName = a.Bind
		}
	}
	return a
}

const localhostAddress = "127.0.0.1"

// loopbackHosts returns the hosts that some keys name, or else the first setting that names another host.
func loopbackHosts(conf config.Conf, keys []string) (hosts []string, outside string) {
	for _, key := range keys {
		for _, host := range config.HostsOf(conf, key) {
			if trust.IsLoopback(host) {
				hosts = append(hosts, host)
			} else {
				return nil, fmt.Sprintf("%s names %s", key, host)
			}
		}
	}
	return hosts, ""
}

// soleAddress returns the one address of some loopback hosts. It is "" if they have several, which only a listener on all addresses can
// serve. That listener still admits no other machine.
func soleAddress(hosts []string) string {
	addresses := []string{}
	for _, host := range hosts {
		if _, err := netip.ParseAddr(host); err != nil {
			host = localhostAddress
		}
		addresses = append(addresses, host)
	}
	if len(slices.Compact(addresses)) == 1 {
		return addresses[0]
	}
	return ""
}

// IsRefused reports whether the daemons must not start.
func (a Access) IsRefused() bool { return a.Outside != "" }

// Refusal says why, and gives both remedies. line is the result of [TrustedLine].
func (a Access) Refusal(line string) error {
	return fmt.Errorf(`%s. Do one of these on each machine:
  Require certificates on every port: run "gust secure init".
  Or trust some hosts without a login, with a line like this one in storm.yaml:
    %s
  Add the other machines and your clients; "gust doctor" lists those of a running cluster. See docs/operate/trusted-networks.md`, a.cause(), line)
}

func (a Access) cause() string {
	ports := make([]string, len(a.Open))
	for i, p := range a.Open {
		ports[i] = p.String()
	}
	return fmt.Sprintf("%s, but %s is not set, and these ports have no login: %s", a.Outside, config.GustTrustedNetworks, strings.Join(ports, "; "))
}
