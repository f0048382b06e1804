// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file runs three members of Apache ZooKeeper with the command, each on a loopback address of its own.

package ensemble

import (
	"crypto/tls"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/identity/keystore"
	"github.com/gust-stream/gust/internal/testbed"
)

type lab struct {
	t       *testing.T
	dir     string
	env     []string
	hosts   []string
	members [3]*testbed.Process
	prober  Member
}

func newLab(t *testing.T) *lab {
	t.Helper()
	testbed.NeedJava(t)
	l := &lab{t: t, dir: t.TempDir(), env: []string{
		JarsVariable + "=" + testbed.NeedPart(t, "build/apache-zookeeper", "make zookeeper"),
		"STORM_HOME=" + testbed.Need(t, testbed.Home), "JAVA_TOOL_OPTIONS=-XX:TieredStopAtLevel=1",
	}}
	testbed.JVMs(t, 3)
	t.Cleanup(func() { testbed.Must(t, testbed.Sweep(l.dir)) })
	l.prober.port = strconv.Itoa(testbed.Port(t))
	network := fmt.Sprintf("127.%d.%d.", 1+rand.N(250), rand.N(250)) // The members' own ports are fixed.
	l.hosts = []string{network + "1", network + "2", network + "3"}
	return l
}

func (l *lab) command(conf string, args ...string) (string, error) {
	cmd := exec.CommandContext(l.t.Context(), testbed.Gust(l.t), args...)
	cmd.Dir = l.dir
	cmd.Env = append(append(cmd.Environ(), l.env...), "STORM_CONF_DIR="+filepath.Join(l.dir, conf))
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (l *lab) run(conf string, args ...string) string {
	l.t.Helper()
	out, err := l.command(conf, args...)
	if err != nil {
		l.t.Fatalf("%v: %v: %s", args, err, out)
	}
	return out
}

func (l *lab) start(host int, args ...string) *testbed.Process {
	l.t.Helper()
	home := filepath.Join(l.dir, l.hosts[host])
	p, err := testbed.Start(testbed.Command{
		Name: fmt.Sprint(args[0], host), Log: home + args[0] + ".log", Env: append([]string{"STORM_CONF_DIR=" + home}, l.env...),
		Argv: append([]string{testbed.Gust(l.t)}, append(args, "-c", "storm.local.dir="+home, "-c", "storm.log.dir="+home)...),
	})
	testbed.Must(l.t, err)
	l.t.Cleanup(func() {
		p.Kill()
		if l.t.Failed() {
			l.t.Log(p.Name, testbed.Tail(p.Log))
		}
	})
	return p
}

// servers returns the option that lists the first n hosts.
func (l *lab) servers(n int) string {
	return `--conf=storm.zookeeper.servers=["` + strings.Join(l.hosts[:n], `","`) + `"]`
}

func (l *lab) startZookeeper(host, of int) {
	l.members[host] = l.start(host, "zookeeper", "--bind", l.hosts[host], l.servers(of),
		"-c", "storm.zookeeper.port="+l.prober.port, "-c", "gust.metrics.zookeeper.port=-1")
}

func (l *lab) await(want role, hosts ...int) {
	l.t.Helper()
	for _, i := range hosts {
		testbed.Poll{Limit: 2 * time.Minute}.Check(l.t, fmt.Sprint("host ", i, " to have the role ", want), func() (bool, error) {
			return l.prober.probe(l.t.Context(), l.hosts[i]) == want, l.members[i].Ended()
		})
	}
}

func (l *lab) awaitOutput(host int, text string) {
	l.t.Helper()
	testbed.Until(l.t, text, func() bool { return strings.Contains(l.members[host].Output(), text) })
}

func (l *lab) connect(host int) *zk.Conn {
	l.t.Helper()
	conn, _, err := zk.Connect([]string{l.hosts[host] + ":" + l.prober.port}, 40*time.Second, zk.WithLogger(zap.NewStdLog(zap.NewNop())))
	testbed.Must(l.t, err)
	l.t.Cleanup(conn.Close)
	testbed.Must(l.t, conn.AddAuth("digest", []byte("ann:secret")))
	return conn
}

func TestAnEnsembleTakesOverTheSingleServersZnodes(t *testing.T) {
	l := newLab(t)
	create := func(conn *zk.Conn, path string, flags int32) string {
		name, err := conn.Create(path, []byte(path), flags, zk.DigestACL(zk.PermAll, "ann", "secret"))
		testbed.Must(t, err)
		return name
	}
	read := func(conn *zk.Conn) []any {
		data, stat, errData := conn.Get("/a/b")
		acl, _, errACL := conn.GetACL("/a/b")
		testbed.Must(t, errData, errACL)
		return []any{string(data), *stat, acl}
	}
	l.startZookeeper(0, 1)
	l.await(roleSingle, 0)
	create(l.connect(0), "/a", 0)

	// A change that fails for want of other members leaves the single server usable.
	l.members[0].Stop()
	l.startZookeeper(0, 3)
	l.await(roleWaiting, 0)
	l.members[0].Stop()
	l.startZookeeper(0, 1)
	l.await(roleSingle, 0)
	old := l.connect(0)
	create(old, "/a/b", 0)
	create(old, "/a/ephemeral", zk.FlagEphemeral)
	_, err := old.Set("/a/b", []byte("later"), 0)
	testbed.Must(t, err)
	before := read(old)

	l.startZookeeper(1, 3)
	l.startZookeeper(2, 3)
	l.await(roleVoting, 1)
	l.await(roleWaiting, 2)
	waiting := Member{hosts: l.hosts, self: 2, port: l.prober.port, dir: t.TempDir()}
	testbed.Must(t, waiting.Ready(t.Context()))
	l.members[0].Stop()
	wantError(t, waiting.Ready(t.Context()), "in no quorum")
	l.startZookeeper(0, 3)
	l.await(roleQuorum, 0, 1, 2)
	testbed.Must(t, waiting.Ready(t.Context()))

	// The first member is the leader. Its JVM ends with it.
	l.members[0].Kill()
	testbed.Until(t, "a new leader", func() bool {
		first, errFirst := os.ReadFile(l.members[1].Log)
		second, errSecond := os.ReadFile(l.members[2].Log)
		testbed.Must(t, errFirst, errSecond)
		return strings.Contains(string(first)+string(second), "leading - broadcast")
	})
	l.await(roleQuorum, 1, 2)
	conn := l.connect(2)
	if after := read(conn); !reflect.DeepEqual(after, before) {
		t.Errorf("the znode is %+v, and was %+v", after, before)
	}
	if name := create(conn, "/a/s", zk.FlagSequence); name != "/a/s0000000002" {
		t.Errorf("the sequence goes on with %s", name)
	}
	if children, _, err := conn.Children("/a"); len(children) != 2 {
		t.Errorf("the children are %v: %v", children, err)
	}

	l.startZookeeper(0, 1)
	l.awaitOutput(0, "holds a member of an ensemble")
	l.hosts[1], l.hosts[2] = l.hosts[2], l.hosts[1]
	l.members[2].Stop()
	l.startZookeeper(1, 3)
	l.awaitOutput(1, "restore the order")
}

func TestASecuredClusterMovesToAnEnsembleAndLosesAMember(t *testing.T) {
	l := newLab(t)
	l.run("", "secure", "init", "--hosts", strings.Join(l.hosts, ","), "--admins", "ann")
	ports, err := testbed.Ports(3)
	testbed.Must(t, err)
	conf := fmt.Appendf(nil, "storm.zookeeper.port: %s\nnimbus.thrift.tls.port: %d\nsupervisor.thrift.port: %d\nsupervisor.slots.ports: [%d]\n"+
		"gust.metrics.nimbus.port: -1\ngust.metrics.supervisor.port: -1\n", l.prober.port, ports[0], ports[1], ports[2])
	install := func(kind, name string) {
		l.run("", "secure", "install", filepath.Join("gust-secure", kind, name), "--conf-dir", name)
	}
	for name, kind := range map[string]string{l.hosts[0]: "hosts", l.hosts[1]: "hosts", l.hosts[2]: "hosts", "ann": "users"} {
		testbed.Must(t, os.Mkdir(filepath.Join(l.dir, name), 0o700), os.WriteFile(filepath.Join(l.dir, name, "storm.yaml"), conf, 0o600))
		install(kind, name)
	}
	stores := filepath.Join(l.dir, l.hosts[0], "secure")
	text, err := os.ReadFile(filepath.Join(l.dir, l.hosts[0], "storm.yaml"))
	testbed.Must(t, err)
	password := regexp.MustCompile(`storm.zookeeper.ssl.keystore.password: "?(\w+)`).FindSubmatch(text)[1]
	clientWith := func(key keystore.File) *tls.Config {
		cfg, err := keystore.Client(key, keystore.File{Path: filepath.Join(stores, "ca.crt")})
		testbed.Must(t, err)
		return cfg
	}
	l.prober.clientTLS = clientWith(keystore.File{Path: filepath.Join(stores, "worker.p12"), Password: string(password)})

	l.startZookeeper(0, 1)
	daemons := []*testbed.Process{l.start(0, "nimbus"), l.start(0, "supervisor")}
	poll := testbed.Poll{Limit: 3 * time.Minute, Every: time.Second}
	number := func(field string, args ...string) int {
		out, _ := l.command("ann", append(args, "--json")...) // Nimbus may be electing.
		return numberAfter(out, field)
	}
	poll.Until(t, "the supervisor", func() bool { return number("supervisors", "top") == 1 })
	l.run("ann", "demo", "--save-jar", "words.jar")
	submit := []string{
		"storm", "jar", "--if-changed", "-c", "gust.state.fields=auto", "-c", "gust.state.copies=0",
		"words.jar", "io.github.guststream.demo.WordCount", "words", l.dir + "/counts",
	}
	l.run("ann", submit...)
	l.awaitAcks("ann")
	history := l.run("ann", "history", "words", "--json")

	l.run("", "secure", "add-host", l.hosts[1], l.hosts[2], "--zookeeper")
	for _, host := range l.hosts {
		install("hosts", host)
	}
	if value := l.run(l.hosts[0], "storm", "localconfvalue", "storm.zookeeper.servers"); !strings.Contains(value, l.hosts[2]) {
		t.Errorf("the first host has %s", value)
	}
	l.startZookeeper(1, 3)
	l.startZookeeper(2, 3)
	l.await(roleWaiting, 2)
	l.members[0].Stop()
	l.startZookeeper(0, 3)
	l.await(roleQuorum, 0, 1, 2)
	l.awaitOutput(1, "authentication using SASL")
	for _, p := range daemons {
		p.Stop()
	}
	l.start(0, "nimbus")
	l.start(0, "supervisor")
	l.awaitAcks("ann")

	l.members[0].Kill()
	l.awaitAcks("ann")
	l.await(roleQuorum, 1, 2)
	poll.Until(t, "a problem for the lost member alone", func() bool {
		out, _ := l.command("ann", "top", "--json") // Nimbus may be electing.
		names := func(host string) bool { return strings.Contains(out, host+":"+l.prober.port) }
		return strings.Contains(out, "zookeeper-down") && names(l.hosts[0]) && !slices.ContainsFunc(l.hosts[1:], names)
	})
	if out := l.run("ann", submit...); !strings.Contains(out, "already has this build") {
		t.Errorf("the same submit says: %s", out)
	}
	if after := l.run("ann", "history", "words", "--json"); after != history {
		t.Errorf("the history is %s, and was %s", after, history)
	}
	user := Member{port: l.prober.port, clientTLS: clientWith(keystore.File{Path: filepath.Join(l.dir, "ann", "secure", "user.pem")})}
	if user.probe(t.Context(), l.hosts[1]) != roleNone {
		t.Error("a member accepts a user's certificate")
	}
	l.run("ann", "storm", "kill", "-w", "0", "words")
	poll.Until(t, "the workers to end", func() bool {
		workers, err := testbed.Workers(l.dir)
		return err == nil && len(workers) == 0
	})
}
