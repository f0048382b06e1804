// SPDX-License-Identifier: Apache-2.0

// This file asks gust's own ZooKeeper how full its disk is.

package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"

	"github.com/go-zookeeper/zk"
)

// serverDiskPath lies outside Storm's root. Package zookeeper/server answers it.
const serverDiskPath = "/zookeeper/gust-disk"

// ServerDisk is the file system on which ZooKeeper stores its data. Its sizes are in bytes.
type ServerDisk struct {
	Host string `json:"-"`
	Size uint64 `json:"size"`
	Free uint64 `json:"free"`
}

// ServerDisk returns the disk of the connected server, or the zero value if that does not report one, as Apache ZooKeeper does not.
func (s *State) ServerDisk(ctx context.Context) (ServerDisk, error) {
	var data []byte
	err := s.call(ctx, func() (err error) {
		data, _, err = s.conn.Get(serverDiskPath)
		return err
	})
	var disk ServerDisk
	if errors.Is(err, zk.ErrNoNode) {
		return disk, nil
	}
	if err == nil {
		err = json.Unmarshal(data, &disk)
	}
	if err != nil {
		return ServerDisk{}, fmt.Errorf("read %s: %w", serverDiskPath, err)
	}
	disk.Host, _, _ = net.SplitHostPort(s.conn.Server())
	return disk, nil
}
