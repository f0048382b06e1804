// SPDX-License-Identifier: Apache-2.0

// The Kerberos configuration of the JVM.

package autocreds

import (
	"cmp"
	"os"
	"path/filepath"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/security/thriftauth"
)

// KerberosOptions returns the options with which a JVM finds the same KDCs as this process. AutoTGT needs them to log in and to renew.
func KerberosOptions(conf config.Conf) []string {
	files := filepath.SplitList(cmp.Or(thriftauth.Krb5Conf(conf), os.Getenv("KRB5_CONFIG")))
	if len(files) == 0 {
		return nil
	}
	return []string{"-Djava.security.krb5.conf=" + files[0]} // Java takes only one file.
}
