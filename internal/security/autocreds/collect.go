// SPDX-License-Identifier: Apache-2.0

// The plug-ins of topology.auto-credentials, which a command runs with its user's login.

package autocreds

import (
	"context"
	"errors"
	"maps"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/runtimes/pluginhost"
)

const collectService = "auto-credentials"

// Collect starts a JVM, runs the plug-ins that a topology's conf names in it, and returns their credentials. cfg has the command's own
// conf and no plug-ins. If some plug-ins throw, it returns the credentials of the others with the error.
func Collect(ctx context.Context, cfg pluginhost.Config, topologyConf config.Conf) (map[string]string, error) {
	for _, class := range topologyConf.Strings(config.TopologyAutoCredentials) {
		cfg.Plugins = append(cfg.Plugins, pluginhost.Plugin{Service: collectService, Key: config.TopologyAutoCredentials, Class: class})
	}
	if len(cfg.Plugins) == 0 {
		return map[string]string{}, nil
	}
	if err := cfg.Check(ctx); err != nil {
		return nil, err
	}
	cfg.Options = KerberosOptions(cfg.Conf)
	// The user logs in as their own conf says. Nimbus masks the secrets of a topology's conf, so the user's own apply there too.
	topologyConf = maps.Clone(topologyConf)
	maps.DeleteFunc(topologyConf, func(key string, value any) bool {
		return key == config.JavaSecurityAuthLoginConfig || value == config.Redacted
	})
	host := pluginhost.New(cfg, zap.NewNop(), func(error) {})
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	ended := make(chan error, 1)
	go func() { ended <- host.Run(ctx) }()
	select {
	case err := <-ended:
		return nil, err
	case <-host.Started():
	}
	credentials, err := Change(ctx, host, collectService, Request{Conf: topologyConf})
	stop()
	if stopped := <-ended; !errors.Is(stopped, context.Canceled) {
		err = errors.Join(err, stopped)
	}
	return credentials, err
}
