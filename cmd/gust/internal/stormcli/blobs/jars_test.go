// SPDX-License-Identifier: Apache-2.0

package blobs

import (
	"context"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/thrift/storm"
)

// refusingStore answers every download with one error.
type refusingStore struct {
	storm.Nimbus
	refusal error
}

func (s refusingStore) BeginBlobDownload(context.Context, string) (*storm.BeginDownloadResult_, error) {
	return nil, s.refusal
}

func TestSaveJarExplainsARefusal(t *testing.T) {
	for want, refusal := range map[string]error{
		"may not download t-1-stormjar.jar": &storm.AuthorizationException{Msg: "denied"}, "does not exist": &storm.KeyNotFoundException{},
	} {
		client := Client{Nimbus: refusingStore{refusal: refusal}}
		err := client.SaveJar(t.Context(), "t-1-stormjar.jar", filepath.Join(t.TempDir(), "0.jar"))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the error is %v, want %q in it", err, want)
		}
	}
}
