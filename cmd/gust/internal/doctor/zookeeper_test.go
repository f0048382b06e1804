// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"testing"

	"github.com/gust-stream/gust/config"
)

func TestZookeeperSecurity(t *testing.T) {
	t.Parallel()
	if found := checkZookeeperSecurity(t.Context(), Input{}); found != nil {
		t.Errorf("a cluster without security gives %v", found)
	}
	for verdict, conf := range map[Verdict]config.Conf{
		Works:  {config.StormZookeeperAuthScheme: "digest", config.StormZookeeperAuthPayload: "daemons:sesame"},
		Blocks: {config.StormZookeeperSslEnable: true, config.StormZookeeperSslKeystorePath: t.TempDir() + "/absent.p12"},
	} {
		if found := checkZookeeperSecurity(t.Context(), Input{Conf: conf}); len(found) != 1 || found[0].Verdict != verdict {
			t.Errorf("%v gives %v, want %v", conf, found, verdict)
		}
	}
}
