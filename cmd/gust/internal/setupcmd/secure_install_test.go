// SPDX-License-Identifier: Apache-2.0

// This file tests the defaults of "gust secure install".

package setupcmd

import (
	"errors"
	"os"
	"testing"

	"github.com/gust-stream/gust/cmd/gust/internal/secure"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestRenewedCertificatesKeepTheirOwner(t *testing.T) {
	t.Parallel()
	testbed.NeedRoot(t, "to give files to another user")
	dir := t.TempDir()
	installed := dir + "/secure/ca.crt"
	if err := errors.Join(os.Mkdir(dir+"/secure", 0o755), os.WriteFile(installed, nil, 0o600), os.Chown(installed, 1, 1)); err != nil {
		t.Fatal(err)
	}
	for flag, want := range map[string]string{"": "1", "root": "0"} {
		if _, account, err := installTarget(secure.Host, dir, flag); err != nil || account == nil || account.Uid != want {
			t.Errorf("with --owner %q the files go to %+v (%v), want user %s", flag, account, err, want)
		}
	}
}
