// SPDX-License-Identifier: Apache-2.0

package admission

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
)

// validator is a validator plug-in that merges its keys into each conf. A nil one stands for no plug-in.
type validator config.Conf

func (validator) MapsRacks() bool   { return false }
func (v validator) Validates() bool { return v != nil }

func (v validator) Validate(_ context.Context, _ string, conf config.Conf, topo *storm.StormTopology) (config.Conf, *storm.StormTopology, error) {
	return config.Merge(conf, config.Conf(v)), topo, nil
}

func TestValidated(t *testing.T) {
	t.Parallel()
	blob := func(key, local string) config.Conf {
		return config.Conf{config.TopologyBlobstoreMap: map[string]any{key: map[string]any{"localname": local}}}
	}
	for name, tt := range map[string]struct {
		nimbus, submitted config.Conf
		plugin            validator
		version, want     string
	}{
		"accepted":              {submitted: blob("stored", "file"), version: "2.7.0"},
		"missing blob":          {submitted: blob("other", "file"), want: "Key not found: other"},
		"local name":            {submitted: blob("stored", "../file"), want: "not a plain file name"},
		"no symlinks":           {nimbus: config.Conf{config.StormDisableSymlinks: true}, submitted: blob("stored", "file"), want: "symlinks are disabled"},
		"unknown release":       {version: "1.2.3", want: "compatible version"},
		"the plug-in's changes": {plugin: validator(blob("other", "file")), want: "Key not found: other"},
	} {
		c := &Checker{Conf: tt.nimbus, Version: "2.8.3", Plugins: tt.plugin}
		_, _, err := c.Validated(t.Context(), "wc", tt.submitted, &storm.StormTopology{StormVersion: &tt.version}, func(key string) bool { return key == "stored" })
		invalid, refused := errors.AsType[*storm.InvalidTopologyException](err)
		if tt.want == "" && err != nil || tt.want != "" && (!refused || !strings.Contains(invalid.Msg, tt.want)) {
			t.Errorf("%s: got %v, want %q", name, err, tt.want)
		}
	}
}

func TestTheClasspathIsFixedUnlessNimbusAllowsIt(t *testing.T) {
	t.Parallel()
	for _, allowed := range []bool{false, true} {
		c := &Checker{Conf: config.Conf{config.StormTopologyClasspathBeginningEnabled: allowed}}
		if keys := c.FixedKeys(); slices.Contains(keys, config.TopologyClasspathBeginning) == allowed {
			t.Errorf("allowed is %v, and the fixed keys are %v", allowed, keys)
		}
	}
}
