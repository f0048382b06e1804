// SPDX-License-Identifier: Apache-2.0

// This file tests which key store a Go worker gets where the daemons have another.

package supervisor

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	"github.com/gust-stream/gust/config"
)

func TestGoWorkersGetTheStoreOfStormYAML(t *testing.T) {
	const path, password = config.NimbusThriftTlsClientKeystorePath, config.NimbusThriftTlsClientKeystorePassword
	dir := t.TempDir()
	err := errors.Join(os.WriteFile(filepath.Join(dir, "storm.yaml"), []byte(path+": worker.p12\nmine: a\n"), 0o600),
		os.WriteFile(filepath.Join(dir, authYAML), []byte(path+": host.p12\n"+password+": secret\nmine: b\n"), 0o600))
	_, src, errLoad := config.Load(config.Options{ConfDir: dir})
	if err := errors.Join(err, errLoad); err != nil {
		t.Fatal(err)
	}
	if stores, private := workerStores(src), privateKeys(src); !reflect.DeepEqual(stores, config.Conf{path: "worker.p12"}) || !slices.Equal(private, []string{"mine", password}) {
		t.Errorf("the stores are %v, and the private keys %v", stores, private)
	}
}
