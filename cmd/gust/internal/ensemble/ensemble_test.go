// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
)

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got %v, want an error with %q", err, text)
	}
}

func TestBadSettingsAreRefusedBeforeAnyChange(t *testing.T) {
	t.Parallel()
	const servers = config.StormZookeeperServers
	base := config.Conf{servers: []any{"127.9.0.1", "127.9.0.2", "127.9.0.3"}, config.StormLocalHostname: "127.9.0.2"}
	for want, conf := range map[string]config.Conf{
		"list an odd number":       {servers: []any{"127.9.0.1", "127.9.0.2"}},
		"lists 127.9.0.2 twice":    {servers: []any{"127.9.0.1", "127.9.0.2", "127.9.0.2"}},
		"set storm.local.hostname": {config.StormLocalHostname: "other"},
		"offers no SASL":           {config.GustZookeeperJaasPath: "jaas.conf"},
		"needs TLS":                {config.GustZookeeperLoginRequired: true},
		"a member needs gust.tls":  {config.StormZookeeperSslEnable: true},
	} {
		dir := filepath.Join(t.TempDir(), "zookeeper")
		_, err := New(t.Context(), config.Merge(base, conf), "", dir, zap.NewNop())
		wantError(t, err, want)
		if _, err := os.Stat(dir); err == nil {
			t.Errorf("%v has created the directory", conf)
		}
	}
}

func TestAMemberIsFoundByItsAddress(t *testing.T) {
	t.Parallel()
	if self, err := findSelf(t.Context(), []string{"127.9.0.1", "127.9.0.2", "localhost"}); self != 2 || err != nil {
		t.Errorf("got %d, %v", self, err)
	}
}

// votersAmong lets the members decide in the given order until nothing changes, and returns how many vote then.
func votersAmong(t *testing.T, roles []role, order []int) int {
	t.Helper()
	hosts := make([]string, len(roles))
	for range roles {
		for _, self := range order {
			if roles[self] != roleWaiting {
				continue
			}
			admitted, err := mayVote(hosts, roles, self, false)
			testbed.Must(t, err)
			if admitted {
				roles[self] = roleVoting
			}
		}
	}
	return count(roles, roleVoting)
}

func count(roles []role, wanted role) int {
	return len(slices.DeleteFunc(slices.Clone(roles), func(r role) bool { return r != wanted }))
}

// Each member has data and votes, is empty and waits, or is silent. The test tries all such ensembles of five.
func TestNoQuorumFormsWithoutAMemberThatMayHaveData(t *testing.T) {
	t.Parallel()
	const majority = 3
	ensembles := [][]role{nil}
	for range 5 {
		var longer [][]role
		for _, roles := range ensembles {
			for _, next := range []role{roleVoting, roleWaiting, roleNone} {
				longer = append(longer, append(slices.Clone(roles), next))
			}
		}
		ensembles = longer
	}
	for _, roles := range ensembles {
		want := count(roles, roleVoting)
		if !slices.Contains(roles, roleNone) {
			want = max(want, majority)
		}
		for _, order := range [][]int{{0, 1, 2, 3, 4}, {4, 3, 2, 1, 0}, {2, 4, 0, 3, 1}} {
			if got := votersAmong(t, slices.Clone(roles), order); got != want {
				t.Errorf("%v, deciding in the order %v: got %d voters, want %d", roles, order, got, want)
			}
		}
	}
}

func TestWhoVotesBesideAServer(t *testing.T) {
	t.Parallel()
	hosts := []string{"a", "b", "c"}
	for name, c := range map[string]struct {
		roles []role
		self  int
		want  bool
	}{
		"the second beside the single server": {[]role{roleSingle, roleWaiting, roleWaiting}, 1, true},
		"the third beside the single server":  {[]role{roleSingle, roleWaiting, roleWaiting}, 2, false},
		"any member beside a quorum":          {[]role{roleNone, roleQuorum, roleWaiting}, 2, true},
	} {
		got, err := mayVote(hosts, c.roles, c.self, false)
		testbed.Must(t, err)
		if got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
	_, err := mayVote(hosts, []role{roleNone, roleNone, roleSingle}, 0, false)
	wantError(t, err, "c has the data of a single server")
	_, err = mayVote(hosts, []role{roleNone, roleQuorum, roleQuorum}, 0, true)
	wantError(t, err, "without the single server's data")
}

func TestPropertiesAreEscaped(t *testing.T) {
	t.Parallel()
	if text := string(formatProperties(map[string]string{"k": " a\\\né"})); !strings.HasSuffix(text, "\n"+`k=\u0020a\u005c\u000a\u00e9`+"\n") {
		t.Errorf("got %q", text)
	}
}

func TestAMemberWithDataRefusesAnotherList(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	member := func(others ...any) *Member {
		conf := config.Conf{config.StormZookeeperServers: append([]any{"127.9.0.1"}, others...), config.StormLocalHostname: "127.9.0.1"}
		m, err := New(t.Context(), conf, "", dir, zap.NewNop())
		testbed.Must(t, err)
		return m
	}
	first := member("127.9.0.2", "127.9.0.3")
	testbed.Must(t, os.MkdirAll(filepath.Join(first.dir, dataDir), 0o700), first.write(currentEpoch, []byte("1")))
	for name, content := range first.files {
		testbed.Must(t, first.write(name, content))
	}
	testbed.Must(t, member("127.9.0.2", "127.9.0.3").prepareData(t.Context()))
	wantError(t, member("127.9.0.2", "127.9.0.4").prepareData(t.Context()), "restore that list")
	wantError(t, member("127.9.0.2", "127.9.0.3", "127.9.0.4", "127.9.0.5").prepareData(t.Context()), "restore that list")
}

func TestEntriesThatAllNameThisMachineCountOnce(t *testing.T) {
	t.Parallel()
	machine, _ := os.Hostname()
	for _, c := range []struct {
		hosts  []string
		bind   string
		wanted bool
	}{
		{[]string{"localhost", "localhost"}, "localhost", false},
		{[]string{"localhost", "127.0.0.1", machine}, "", false},
		{[]string{"localhost", "127.0.0.1", machine}, "127.0.0.1", true},
		{[]string{"localhost", "203.0.113.1", "203.0.113.2"}, "", true},
	} {
		if got := IsWanted(t.Context(), c.hosts, c.bind, t.TempDir()); got != c.wanted {
			t.Errorf("for %q with the address %q, an ensemble is wanted: %t, want %t", c.hosts, c.bind, got, c.wanted)
		}
	}
}
