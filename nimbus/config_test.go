// SPDX-License-Identifier: Apache-2.0

package nimbus

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/scheduler"
)

func TestConfigFrom(t *testing.T) {
	t.Parallel()
	conf, _, err := config.Load(config.Options{Overrides: config.Conf{
		"storm.local.dir": "state", "storm.local.hostname": "me", "nimbus.thrift.port": int64(1234), "gust.nimbus.detection.timeout.secs": int64(2),
	}})
	if err != nil {
		t.Fatal(err)
	}
	home := t.TempDir()
	c, err := ConfigFrom(conf, home, "2.8.3", "127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	if c.Host != "me" || c.Server.Addr != "127.0.0.1:1234" || c.LocalDir != filepath.Join(home, "state") || c.Detection != 2*time.Second ||
		c.TaskTimeout != 30*time.Second || c.LaunchTimeout != 120*time.Second || c.MonitorEvery != 10*time.Second || c.Scheduler != scheduler.Default {
		t.Errorf("settings are %+v", c)
	}
}

// A plug-in that is meant to refuse requests must not be ignored silently.
func TestUnknownPluginsAreRefused(t *testing.T) {
	t.Parallel()
	cfg, err := ConfigFrom(config.Conf{"nimbus.authorizer": "a.Authorizer"}, t.TempDir(), "2.8.3", "")
	if err != nil {
		t.Fatal(err)
	}
	if err := cfg.CheckPlugins(t.Context()); err == nil || !strings.Contains(err.Error(), "nimbus.authorizer names the Java class a.Authorizer") {
		t.Errorf("an authorizer that is not installed yields %v", err)
	}
	conf := config.Conf{"storm.thrift.transport": "a.Transport"}
	if _, err = ConfigFrom(conf, t.TempDir(), "2.8.3", ""); err == nil {
		t.Fatal("the transport is accepted")
	}
	for key := range conf {
		if !strings.Contains(err.Error(), key) || !strings.Contains(err.Error(), conf.String(key, "?")) {
			t.Errorf("the error does not name %s: %v", key, err)
		}
	}
}

func TestOnlyAnUpdateOrSeveralSitesExpectABacklog(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		conf           config.Conf
		replaces, want bool
	}{
		"a first version in one site": {conf: config.Conf{config.GustWindowBacklog: true}},
		"an update":                   {conf: config.Conf{}, replaces: true, want: true},
		"several sites":               {conf: config.Conf{config.GustTopologySites: map[string]any{"*": "us"}}, want: true},
	} {
		markBacklog(c.conf, c.replaces)
		if got := c.conf.Bool(config.GustWindowBacklog, false); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
