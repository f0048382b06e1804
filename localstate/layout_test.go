// SPDX-License-Identifier: Apache-2.0

package localstate_test

// This file tests the name of a topology's directory.

import (
	"path/filepath"
	"testing"

	"github.com/gust-stream/gust/localstate"
)

func TestATopologysFolderIsNamedAsJavaEncodesIt(t *testing.T) {
	t.Parallel()
	for id, want := range map[string]string{
		"words_v.2-1-17": "words_v.2-1-17", "wörter und so-1-17": "w%C3%B6rter+und+so-1-17", "a+b~c*%2A-1-17": "a%2Bb%7Ec*%252A-1-17",
	} {
		folder := filepath.Base(localstate.Layout{Local: "/x"}.Topology(id))
		if folder != want || localstate.TopologyOf(folder) != id {
			t.Errorf("%q has the folder %q, which stands for %q; want %q", id, folder, localstate.TopologyOf(folder), want)
		}
	}
}
