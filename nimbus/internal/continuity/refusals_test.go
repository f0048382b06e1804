// SPDX-License-Identifier: Apache-2.0

// This file tests the commands that a refused submit suggests.

package continuity

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/model"
)

func TestSuggestedCommandsKeepNamesWhole(t *testing.T) {
	for _, name := range []string{"count", "a/b", "word count", "it's", "$HOME", "`id`", "*", "zähler", `a\b"`} {
		in := Input{Next: &model.Code{Conf: config.Conf{config.TopologyName: "my " + name}}}
		text := in.tasksChanged(&State{Name: name, Bolt: name}, 4, 2).Error()
		_, rescale, _ := strings.Cut(text, "gust state rescale ")
		rescale, remove, _ := strings.Cut(rescale, "; to start")
		_, remove, _ = strings.Cut(strings.TrimSuffix(remove, "})"), "gust state rm ")
		got, err := exec.CommandContext(t.Context(), "sh", "-c", "printf '%s|' "+rescale+" "+remove).Output()
		if want := strings.ReplaceAll("my N|N=2|my N|--component|N|--all-machines|", "N", name); err != nil || string(got) != want {
			t.Errorf("a shell reads the arguments in %q as %q (%v), want %q", text, got, err, want)
		}
	}
}
