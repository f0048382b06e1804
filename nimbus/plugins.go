// SPDX-License-Identifier: Apache-2.0

// Where Nimbus's calls meet its Java plug-ins. Package internal/plugins runs them.

package nimbus

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/autocreds"
	"github.com/gust-stream/gust/internal/pluginhost"
	"github.com/gust-stream/gust/nimbus/internal/plugins"
	"github.com/gust-stream/gust/nimbus/lifecycle"
	"github.com/gust-stream/gust/thrift/storm"
)

// pluginHost returns the settings of the JVM that runs the plug-ins.
func (c *Config) pluginHost() pluginhost.Config {
	return pluginhost.Config{
		Conf: c.Conf, Plugins: c.plugins, Home: c.StormHome, StormVersion: c.Version, ConfDir: c.ConfDir, Dir: filepath.Join(c.LocalDir, "nimbus"),
		Optional: plugins.Optional(c.plugins), Options: autocreds.KerberosOptions(c.Conf),
	}
}

// CheckPlugins reports why the Java plug-ins that the conf names could not be loaded on this machine. It does not run them.
func (c *Config) CheckPlugins(ctx context.Context) error {
	classes := c.accessPlugins()
	if _, err := c.gate(classes, nil, nil, nil); err != nil {
		return err
	}
	if err := classes.Check(ctx); err != nil {
		return err
	}
	host := c.pluginHost()
	err := host.Check(ctx)
	if err != nil && host.Optional {
		return fmt.Errorf("%w: %w", pluginhost.ErrOptional, err)
	}
	return err
}

// validated returns a submitted conf and topology as the validator plug-in leaves them, and checks them before and afterwards.
func (n *Nimbus) validated(ctx context.Context, name string, conf config.Conf, topo *storm.StormTopology) (config.Conf, *storm.StormTopology, error) {
	if !n.plugins.Validates() {
		return conf, topo, n.checkSubmitted(conf, topo)
	}
	if err := n.checkKeys(conf, topo); err != nil {
		return nil, nil, err
	}
	conf, topo, err := n.plugins.Validate(ctx, name, conf, topo)
	if err != nil {
		return nil, nil, err
	}
	return conf, topo, n.checkSubmitted(conf, topo)
}

// withoutOwnRacks removes the rack mapping from a submitted conf if it is Nimbus's own. Clients often submit their whole storm.yaml,
// and the check of that key knows only Storm's classes.
func (n *Nimbus) withoutOwnRacks(submitted config.Conf) config.Conf {
	const key = config.StormNetworkTopographyPlugin
	if n.plugins.MapsRacks() && submitted.Class(key) == n.cfg.Conf.Class(key) {
		submitted = maps.Clone(submitted)
		delete(submitted, key)
	}
	return submitted
}

// notify reports a client's life-cycle call to the action notifier, under Storm's name for it.
func (n *Nimbus) notify(name string, event lifecycle.Event) {
	switch event { //nolint:exhaustive // clients cannot cause the others
	case lifecycle.Activate:
		n.plugins.Notify(name, "activate")
	case lifecycle.Inactivate:
		n.plugins.Notify(name, "deactivate")
	case lifecycle.Rebalance:
		n.plugins.Notify(name, "rebalance")
	case lifecycle.Kill:
		n.plugins.Notify(name, "killTopology")
	}
}
