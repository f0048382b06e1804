// SPDX-License-Identifier: Apache-2.0

// This file reads the directory of a server that does not run.

package server

import (
	"errors"

	"go.uber.org/zap"
)

// ExportApache returns the znodes in a stopped server's directory as a snapshot of Apache ZooKeeper, and the highest zxid that a client
// may have seen. The snapshot is nil if no server has used the directory. A server can still start from the directory afterwards.
func ExportApache(dir string, log *zap.Logger) (snapshot []byte, zxid int64, err error) {
	found, err := (&store{dir: dir}).list()
	if err != nil || len(found.logs)+len(found.snaps) == 0 {
		return nil, 0, err
	}
	st, err := openStore(dir, log)
	if err != nil {
		return nil, 0, err
	}
	defer func() { err = errors.Join(err, st.close()) }()
	rec, err := st.recover()
	if err != nil {
		return nil, 0, err
	}
	return rec.tree.ApacheSnapshot(), max(rec.tree.Zxid(), rec.lost), rec.log.finish()
}
