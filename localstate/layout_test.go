// SPDX-License-Identifier: Apache-2.0

package localstate_test

// This file tests the name of a topology's directory.

import (
	"path/filepath"
	"testing"

	"github.com/gust-stream/gust/localstate"
)

func TestATopologysDirectoryIsNamedAsJavaEncodesIt(t *testing.T) {
	t.Parallel()
	for id, want := range map[string]string{
		"words_v.2-1-17": "words_v.2-1-17", "wörter und so-1-17": "w%C3%B6rter+und+so-1-17", "a+b~c*%2A-1-17": "a%2Bb%7Ec*%252A-1-17",
	} {
		dir := filepath.Base(localstate.Layout{Local: "/x"}.Topology(id))
		if dir != want || localstate.TopologyOf(dir) != id {
			t.Errorf("%q has the folder %q, which stands for %q; want %q", id, dir, localstate.TopologyOf(dir), want)
		}
	}
}
