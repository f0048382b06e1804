// SPDX-License-Identifier: Apache-2.0

package localstate

// This file reads the blobs of a topology that a supervisor has downloaded from Nimbus.

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/thrift/storm"
)

// ReadConf reads the conf in a topology's directory.
func ReadConf(dir string) (config.Conf, error) {
	path := filepath.Join(dir, TopologyConf)
	packed, err := regularfile.ReadFile(path)
	if err != nil {
		return nil, err
	}
	conf, err := cluster.DecodeConf(packed)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return conf, nil
}

// ReadCode reads the topology in a topology's directory, as it was submitted.
func ReadCode(ctx context.Context, dir string) (*storm.StormTopology, error) {
	path := filepath.Join(dir, TopologyCode)
	packed, err := regularfile.ReadFile(path)
	if err != nil {
		return nil, err
	}
	code := storm.NewStormTopology()
	if err := cluster.Decode(ctx, packed, code); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return code, nil
}
