// SPDX-License-Identifier: Apache-2.0

// Closing the directories that Storm's Nimbus has left readable for every account of the machine.

package nimbus

import (
	"errors"
	"io/fs"
	"os"

	"go.uber.org/zap"
)

// closeToOthers withdraws all access to directories from accounts outside their owner and group. Workers on this machine could
// otherwise read every user's blobs, and the secrets in every topology's conf.
func closeToOthers(log *zap.Logger, dirs ...string) {
	for _, dir := range dirs {
		info, err := os.Stat(dir)
		if err == nil && info.Mode()&0o007 != 0 {
			err = os.Chmod(dir, info.Mode()&^0o007)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			log.Warn("other accounts of this machine may be able to read a directory", zap.String("dir", dir), zap.Error(err))
		}
	}
}
