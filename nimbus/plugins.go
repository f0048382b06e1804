// SPDX-License-Identifier: Apache-2.0

// Where Nimbus's calls meet its Java plug-ins. Package internal/plugins runs them.

package nimbus

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/gust-stream/gust/internal/runtimes/pluginhost"
	"github.com/gust-stream/gust/internal/security/autocreds"
	"github.com/gust-stream/gust/nimbus/internal/plugins"
	"github.com/gust-stream/gust/nimbus/lifecycle"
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
