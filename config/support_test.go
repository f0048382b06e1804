// SPDX-License-Identifier: Apache-2.0

package config

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const (
	authPackage = "org.apache.storm.security.auth."
	digestSASL  = authPackage + "digest.DigestSaslTransportPlugin"
)

func withDefaults(t *testing.T, conf Conf) Conf {
	t.Helper()
	defaults, err := Builtin()
	if err != nil {
		t.Fatal(err)
	}
	return Merge(defaults, conf)
}

// refusers returns the daemons that do not start with conf, and checks that each names the key.
func refusers(t *testing.T, conf Conf, key string) Daemon {
	t.Helper()
	var set Daemon
	for daemon := DaemonNimbus; daemon <= DaemonClient; daemon <<= 1 {
		if _, err := CheckDaemon(withDefaults(t, conf), daemon); err != nil {
			set |= daemon
			if !strings.Contains(err.Error(), key) {
				t.Errorf("the refusal does not name %s: %v", key, err)
			}
		}
	}
	return set
}

func TestProtectionsAreRefusedByTheDaemonConcerned(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		key   string
		value any
		by    Daemon
	}{
		{NimbusThriftTransport, "com.example.Mine", DaemonNimbus},
		{SupervisorThriftTransport, "com.example.Mine", DaemonSupervisor},
		{StormThriftTransport, "com.example.Mine", DaemonNimbus | DaemonSupervisor},
		{UiHttpCredsPlugin, "com.example.Mine", DaemonUI | DaemonLogviewer},
		{StormMetaSerializationDelegate, "org.apache.storm.serialization.GzipSerializationDelegate", DaemonNimbus | DaemonSupervisor},
	} {
		conf := Conf{c.key: c.value}
		if got := refusers(t, conf, c.key); got != c.by {
			t.Errorf("%v is refused by %07b, want %07b", conf, got, c.by)
		}
		if err := Unsupported(conf, c.by); err == nil || !strings.Contains(err.Error(), "add "+c.key+" to the list "+GustUnenforcedKeys) {
			t.Errorf("%v: the refusal does not say how to start: %v", conf, err)
		}
		conf[GustUnenforcedKeys] = []any{UiPort}
		if got := refusers(t, conf, c.key); got != c.by {
			t.Errorf("%v is refused by %07b, want %07b", conf, got, c.by)
		}
		conf[GustUnenforcedKeys] = []any{c.key}
		warnings, err := CheckDaemon(withDefaults(t, conf), c.by)
		if err != nil || len(warnings) == 0 || !strings.HasPrefix(warnings[0], c.key+" is not enforced") {
			t.Errorf("%v gives %q, %v; want a warning", conf, warnings, err)
		}
	}
}

func TestWeakTransportsGetAWarning(t *testing.T) {
	t.Parallel()
	for want, set := range map[string]Conf{
		"":               {StormThriftTransport: digestSASL, SupervisorThriftClientUseTls: true},
		"proves nothing": {SupervisorThriftTransport: authPackage + "plain.PlainSaslTransportPlugin"},
		"supports TLS":   {StormZookeeperSslEnable: true, GustUnenforcedKeys: []any{StormZookeeperSslEnable}},
		"gust supports":  {StormThriftTransport: digestSASL, GustUnenforcedKeys: []any{StormThriftTransport}},
	} {
		warnings, err := CheckDaemon(withDefaults(t, set), DaemonSupervisor)
		if err != nil || (want == "") != (len(warnings) == 0) || !strings.Contains(strings.Join(warnings, ""), want) {
			t.Errorf("%v gives %q, %v; want %q", set, warnings, err, want)
		}
	}
}

func TestOtherValuesStopOnlyTheDaemonConcerned(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		key  string
		conf Conf
		by   Daemon
	}{
		{NimbusBlobstoreClass, Conf{NimbusBlobstoreClass: "com.example.Mine", GustUnenforcedKeys: NimbusBlobstoreClass}, DaemonNimbus},
		{"", Conf{NimbusAuthorizer: "a.Mine", SupervisorAuthorizer: "a.Mine", StormPrincipalTolocal: "a.Mine", StormGroupMappingService: "a.Mine"}, 0},
		{"", Conf{StormScheduler: "com.example.Mine", NimbusTopologyValidator: "com.example.Mine"}, 0},
		{NimbusBlobstoreClass, Conf{NimbusBlobstoreClass: "org.apache.storm.hdfs.blobstore.HdfsBlobStore"}, DaemonNimbus},
		{StormThriftTransport, Conf{StormThriftTransport: "com.example.Mine", NimbusThriftTransport: authPackage + "SimpleTransportPlugin"}, DaemonSupervisor},
		{StormResourceIsolationPluginEnable, Conf{StormResourceIsolationPluginEnable: true, StormResourceIsolationPlugin: "com.example.Mine"}, DaemonSupervisor},
		{"", Conf{StormResourceIsolationPluginEnable: true, StormWorkerCgroupCpuLimit: int64(50)}, 0},
		{"", Conf{StormResourceIsolationPlugin: "org.apache.storm.container.docker.DockerManager"}, 0},
		{"", Conf{StormZookeeperAuthScheme: "digest", SupervisorRunWorkerAsUser: true, StormZookeeperSslEnable: true}, 0},
		{"", Conf{StormNetworkTopographyPlugin: "com.example.Racks", NimbusTopologyActionNotifierPluginClass: "com.example.Mine"}, 0},
		{"", Conf{NimbusChildopts: "-Xmx2g", DrpcServers: []any{"a"}, TopologyMinReplicationCount: int64(2), NimbusSeeds: []any{"a", "b"}}, 0},
	} {
		if got := refusers(t, c.conf, c.key); got != c.by {
			t.Errorf("%v is refused by %07b, want %07b", c.conf, got, c.by)
		}
	}
	err := Unsupported(Conf{StormClusterStateStore: "com.example.Mine"}, DaemonNimbus)
	if err == nil || !strings.Contains(err.Error(), "ZKStateStorageFactory") {
		t.Errorf("the refusal must offer the class that gust has: %v", err)
	}
}

func TestDefaultsAndSupportedValuesPassSilently(t *testing.T) {
	t.Parallel()
	for _, set := range []Conf{withDefaults(t, nil), {
		StormScheduler: "org.apache.storm.scheduler.EvenScheduler", StormThriftTransport: "backtype.storm.security.auth.SimpleTransportPlugin",
		NimbusAuthorizer: authPackage + "authorizer.NoopAuthorizer", SupervisorAuthorizer: authPackage + "authorizer.NoopAuthorizer",
		StormZookeeperAuthScheme: "digest", StormMessagingNettyAuthentication: true, UiHttpsKeystoreType: "PKCS12", NimbusThriftTransport: "",
	}} {
		conf, sources, err := Load(Options{Overrides: set})
		if err != nil {
			t.Fatal(err)
		}
		warnings, err := CheckDaemon(conf, AllDaemons)
		if err != nil || len(warnings)+len(sources.Warnings) > 0 {
			t.Errorf("got %v, %q, %q", err, warnings, sources.Warnings)
		}
	}
	if warnings := TopologyWarnings(withDefaults(t, nil)); len(warnings) > 0 {
		t.Errorf("a topology that submits the defaults gets %q", warnings)
	}
}

func TestSeveralNimbusesGetNoWarning(t *testing.T) {
	t.Parallel()
	conf := withDefaults(t, Conf{NimbusSeeds: []any{"a", "b"}, TopologyMinReplicationCount: int64(2)})
	if warnings, err := CheckDaemon(conf, AllDaemons); len(warnings) != 0 || err != nil {
		t.Errorf("the daemons get %q, %v", warnings, err)
	}
}

// TestNoSwitchOfAProtectionIsIdle guards the table against a key that turns a protection on being listed as without effect.
func TestNoSwitchOfAProtectionIsIdle(t *testing.T) {
	t.Parallel()
	protects := regexp.MustCompile(`(transport|authorizer|authentication|auth\.scheme|(ssl|tls)\.enable|use\.tls|filter)$`)
	for _, group := range idleGroups {
		for _, key := range group.keys {
			if protects.MatchString(key) {
				t.Errorf("%s must be honoured or refused", key)
			}
		}
	}
}

func TestMisspeltKeys(t *testing.T) {
	t.Parallel()
	conf := Conf{
		"topology.wokers": 2, "topolgy.debug": true, "TOPOLOGY_MAX_SPOUT_PENDING": 1, "nimbus.host": "a",
		"topology": map[string]any{"message": map[string]any{"timeout.secs": 5}}, TopologyBackpressureEnable: true,
		"topology.my.setting": 1, "db.port": 1, "grpc.servers": 1, "redis": map[string]any{"host": "a"},
	}
	want := []string{
		"unknown key TOPOLOGY_MAX_SPOUT_PENDING: did you mean topology.max.spout.pending?",
		"unknown key nimbus.host: Storm replaced it with nimbus.seeds",
		"unknown key topolgy.debug: did you mean topology.debug?",
		"unknown key topology: keys cannot be nested, write topology.message.timeout.secs as one key",
		"unknown key topology.wokers: did you mean topology.workers?",
		"set, and without effect in gust: topology.backpressure.enable (back-pressure is always on, as in Storm 2)",
	}
	if d := cmp.Diff(want, TopologyWarnings(conf)); d != "" {
		t.Error(d)
	}
	if d := cmp.Diff(slices.Insert(want[:5:5], 4, "unknown key topology.my.setting"), UnknownKeys(conf)); d != "" {
		t.Error(d)
	}
}
