// SPDX-License-Identifier: Apache-2.0

package command

import (
	"runtime/debug"
	"testing"
)

func TestRecordedBuild(t *testing.T) {
	t.Parallel()
	inCheckout := []debug.BuildSetting{{Key: "vcs.revision", Value: "0123456789abcdef0123456789abcdef01234567"}}
	for want, info := range map[string]*debug.BuildInfo{
		"(devel)":           nil,
		"1.2.3":             {Main: debug.Module{Version: "v1.2.3"}},
		"1.2.3-rc-december": {Main: debug.Module{Version: "v1.2.3-rc-december"}},
		"0.0.0-20260102030405-abcdef012345 (commit abcdef012345)": {Main: debug.Module{Version: "v0.0.0-20260102030405-abcdef012345"}},
		"1.2.3+dirty (commit 0123456789ab)":                       {Main: debug.Module{Version: "v1.2.3+dirty"}, Settings: inCheckout},
	} {
		if got := recordedBuild(info).String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
