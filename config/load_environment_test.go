// SPDX-License-Identifier: Apache-2.0

// This file tests the setting that comes from the environment.

package config_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/gust-stream/gust/config"
)

func TestTrustedNetworksComeFromTheEnvironment(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "storm.yaml"), []byte("gust.trusted.networks: [10.1.0.0/16]"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		variable  string
		overrides config.Conf
		want      []string
	}{
		{"", nil, []string{"10.1.0.0/16"}},
		{"10.2.0.0/16, fd00::/8,", nil, []string{"10.2.0.0/16", "fd00::/8"}},
		{"10.2.0.0/16", config.Conf{config.GustTrustedNetworks: "10.3.0.1"}, []string{"10.3.0.1"}},
	} {
		env := map[string]string{"GUST_TRUSTED_NETWORKS": c.variable}
		conf, _, err := config.Load(config.Options{ConfDir: dir, Overrides: c.overrides, Env: func(name string) string { return env[name] }})
		if got := conf.Strings(config.GustTrustedNetworks); err != nil || !slices.Equal(got, c.want) {
			t.Errorf("%q and %v give %q, %v", c.variable, c.overrides, got, err)
		}
	}
}
