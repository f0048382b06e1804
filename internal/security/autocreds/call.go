// SPDX-License-Identifier: Apache-2.0

// The call that all services for credentials have in common.

package autocreds

import (
	"context"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/runtimes/pluginhost"
)

// Request is what the plug-ins get to see of a topology.
type Request struct {
	Credentials map[string]string
	// Conf is the topology's conf. The host adds its own conf for the keys that are missing.
	Conf config.Conf
	// Principal is the one who submitted the topology.
	Principal string
}

// Change lets each plug-in of a service change the credentials, and returns the result. If some plug-ins throw, it returns the changes of
// the others together with a [pluginhost.PluginError]. After any other error, the result is nil.
func Change(ctx context.Context, host *pluginhost.Host, service string, r Request) (map[string]string, error) {
	conf, err := r.Conf.JSON()
	if err != nil {
		return nil, err
	}
	var reply struct {
		Credentials map[string]string `json:"credentials"`
		Failures    []string          `json:"failures"`
	}
	body := map[string]any{"credentials": r.Credentials, "conf": string(conf), "principal": r.Principal}
	if err := host.Call(ctx, service, "change", body, &reply); err != nil {
		return nil, err
	}
	if len(reply.Failures) > 0 {
		return reply.Credentials, &pluginhost.PluginError{Text: strings.Join(reply.Failures, "; ")}
	}
	return reply.Credentials, nil
}
