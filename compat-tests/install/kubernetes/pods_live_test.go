// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file runs the pods of a secured chart as plain processes in network namespaces, with the chart's own commands, scripts and Secrets.
// It then uses the files of a supervisor's pod, as a topology could.

package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	"go.uber.org/zap"

	clusterstate "github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/compat-tests/internal/netns"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/workertoken"
	"github.com/gust-stream/gust/internal/security/thriftauth"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/localstate"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	podDomain = "gust.default.svc.cluster.local"
	// operator is the pod in which an operator runs commands.
	operator  = "nimbus-0"
	podValues = `
secureSecret: gust-secure
nimbus: {replicas: 1}
supervisor: {replicas: 2}
gateway: {enabled: true}
config: {gust.site.name: eu, gust.site.certificate: /secrets/site/eu.crt, gust.site.key: /secrets/site/eu.key, worker.heap.memory.mb: 160}
`
	// fakeKubectl writes the file of "kubectl create secret generic NAME --from-file [KEY=]FILE" into the directory secrets/NAME.
	fakeKubectl = `kubectl() { mkdir -p secrets/$4; cp -r "${6#*=}" "secrets/$4/${6%%=*}"; }` + "\n"
)

// pods has a directory for each pod, whose children stand for the pod's mounts.
type pods struct {
	t       *testing.T
	dir     string
	network *netns.Network
	objects map[string]object
	running map[string]*testbed.Process
}

// newPods names the pods without the release, as in nimbus-0.
func newPods(t *testing.T, names ...string) *pods {
	t.Helper()
	p := &pods{t: t, dir: t.TempDir(), running: map[string]*testbed.Process{}}
	home := testbed.Need(t, testbed.Home)
	p.network = netns.New(t, names...)
	testbed.JVMs(t, 2)
	t.Cleanup(p.stop)
	hosts := "127.0.0.1 localhost\n"
	for name, address := range p.network.Hosts {
		hosts += fmt.Sprintf("%s gust-%s.%s gust-%[2]s\n", address, name, podDomain)
	}
	testbed.Must(t, os.WriteFile(filepath.Join(p.dir, "hosts"), []byte(hosts), 0o644), os.Mkdir(filepath.Join(p.dir, "bin"), 0o755))
	for link, target := range map[string]string{"bin/gust": testbed.Gust(t), "bin/storm": "gust", "home": home} {
		testbed.Must(t, os.Symlink(target, filepath.Join(p.dir, link)))
	}
	p.run(names[0], "cd "+p.dir+"\n"+fakeKubectl+secretCommands(t)+"gust site init eu --dir secrets/site")
	return p
}

// secretCommands returns the page's commands that create the Secrets of a secured cluster.
func secretCommands(t *testing.T) string {
	t.Helper()
	page, err := os.ReadFile("../../../docs/operate/kubernetes.md")
	testbed.Must(t, err)
	return string(regexp.MustCompile("(?s)```sh\n([^`]*gust secure init[^`]*)```").FindSubmatch(page)[1])
}

func (p *pods) stop() {
	for name, process := range p.running {
		process.Kill()
		if p.t.Failed() {
			p.t.Logf("%s:\n%s", name, testbed.Tail(p.path(name, "out")))
		}
	}
	testbed.Must(p.t, testbed.Sweep(p.dir))
}

func (p *pods) path(pod, name string) string { return filepath.Join(p.dir, pod, name) }

// inPod replaces the paths of a pod's mounts.
func (p *pods) inPod(pod, text string) string {
	text = regexp.MustCompile(`(?m)(^|[\s"'=])/(chart|conf|data|logs|secure|tmp)\b`).ReplaceAllString(text, "${1}"+p.path(pod, "")+"/$2")
	return strings.ReplaceAll(text, "/secrets/", p.dir+"/secrets/")
}

func (p *pods) argv(pod, script string) []string {
	return slices.Concat(p.network.Under()[pod], []string{
		"unshare", "--uts", "sh", "-ec", `mount --bind "$0/hosts" /etc/hosts; mount -t tmpfs state /dev/shm; hostname "$1"; shift; exec "$@"`, p.dir, "gust-" + pod,
		"env", "-i", "PATH=" + p.dir + "/bin:" + os.Getenv("PATH"), "HOME=" + p.path(pod, "data"), "STORM_HOME=" + p.dir + "/home",
		"STORM_CONF_DIR=" + p.path(pod, "conf"), "GUST_ZOOKEEPER=" + p.dir + "/apache-zookeeper",
		"GUST_CONTAINER=true", "POD=gust-" + pod, "NODE=" + pod, "DOMAIN=" + podDomain, "sh", "-ec", script,
	})
}

func (p *pods) try(pod, script string) (string, error) {
	ctx, cancel := context.WithTimeout(p.t.Context(), 3*time.Minute)
	defer cancel()
	argv := p.argv(pod, script)
	out, err := exec.CommandContext(ctx, argv[0], argv[1:]...).CombinedOutput()
	return string(out), err
}

func (p *pods) run(pod, script string) string {
	p.t.Helper()
	out, err := p.try(pod, script)
	if err != nil {
		p.t.Fatalf("%s: %s: %v:\n%s", pod, script, err, out)
	}
	return out
}

func (p *pods) await(script, pattern string) {
	p.t.Helper()
	testbed.Poll{Limit: 3 * time.Minute, Every: 500 * time.Millisecond}.Until(p.t, script+" to print "+pattern, func() bool {
		out, _ := p.try(operator, script) // It fails while the daemons start.
		return regexp.MustCompile(pattern).MatchString(out)
	})
}

// configure fills a pod's mounts, and runs its init container.
func (p *pods) configure(pod string) (string, error) {
	p.t.Helper()
	daemon, _, _ := strings.Cut(pod, "-")
	for _, mount := range []string{"chart", "conf", "data", "logs", "tmp"} {
		testbed.Must(p.t, os.MkdirAll(p.path(pod, mount), 0o755))
	}
	for name, text := range p.objects["ConfigMap/gust"].Data {
		testbed.Must(p.t, os.WriteFile(p.path(pod, "chart/"+name), []byte(p.inPod(pod, text)), 0o644))
	}
	secure := p.path(pod, "secure")
	testbed.Must(p.t, os.Symlink(filepath.Join(p.dir, "secrets", p.objects["StatefulSet/gust-"+daemon].secrets()[0]), secure))
	defer func() { testbed.Must(p.t, os.Remove(secure)) }() // Only the init container mounts it.
	return p.try(pod, p.inPod(pod, "sh /chart/configure.sh "+daemon))
}

func (p *pods) start(pod string) {
	p.t.Helper()
	if out, err := p.configure(pod); err != nil || strings.Contains(out, "WARNING") {
		p.t.Fatalf("%s: %v:\n%s", pod, err, out)
	}
	daemon, _, _ := strings.Cut(pod, "-")
	command := strings.Join(p.objects["StatefulSet/gust-"+daemon].Spec.Template.Spec.Containers[0].Command, " ")
	process, err := testbed.Start(testbed.Command{Name: pod, Log: p.path(pod, "out"), Dir: p.path(pod, "data"), Argv: p.argv(pod, p.inPod(pod, "exec "+command))})
	testbed.Must(p.t, err)
	p.running[pod] = process
}

// conf returns what the daemon of a pod reads.
func (p *pods) conf(pod string) config.Conf {
	p.t.Helper()
	conf, _, err := config.Load(config.Options{ConfDir: p.path(pod, "conf"), Files: []string{p.path(pod, "conf/storm-cluster-auth.yaml")}})
	testbed.Must(p.t, err)
	return conf
}

func (p *pods) connect(cfg clusterstate.Config) *clusterstate.State {
	p.t.Helper()
	cfg.Servers = []string{p.network.Hosts["zookeeper-0"] + ":2181"}
	cfg.TLS.VerifyHost = false
	state, err := clusterstate.Connect(p.t.Context(), cfg, zap.NewNop())
	testbed.Must(p.t, err)
	p.t.Cleanup(state.Close)
	return state
}

func TestAChartWithOneSecretWarnsItsSupervisors(t *testing.T) {
	p := newPods(t, "supervisor-0", "nimbus-0")
	p.objects = render(t, podValues)
	if out, err := p.configure("supervisor-0"); err != nil || !strings.Contains(out, "WARNING: Every topology") {
		t.Errorf("%v:\n%s", err, out)
	}
	p.objects = render(t, "secureSecret: gust-supervisor")
	if out, err := p.configure("nimbus-0"); err == nil || !strings.Contains(out, "belongs into supervisorSecret") {
		t.Errorf("%v:\n%s", err, out)
	}
}

func TestTheKeysOfASupervisorsPodControlNothing(t *testing.T) {
	checkPodsKeys(t, "", "zookeeper-0")
}

func TestTheKeysOfASupervisorsPodControlNothingInAnEnsemble(t *testing.T) {
	checkPodsKeys(t, "zookeeper: {replicas: 3}", "zookeeper-0", "zookeeper-1", "zookeeper-2")
}

func checkPodsKeys(t *testing.T, values string, zookeepers ...string) {
	t.Helper()
	testbed.UseJava17(t) // The image has it too.
	names := append(slices.Clone(zookeepers), "nimbus-0", "gateway-0", "supervisor-0", "supervisor-1")
	p := newPods(t, names...)
	if len(zookeepers) > 1 {
		testbed.Must(t, os.Symlink(testbed.NeedPart(t, "build/apache-zookeeper", "make zookeeper"), filepath.Join(p.dir, "apache-zookeeper")))
	}
	p.objects = render(t, podValues+"supervisorSecret: gust-supervisor\n"+values)
	for _, name := range names {
		p.start(name)
	}
	p.await("gust top --json", `"supervisors": 2`)
	p.await("gust site invite", "gust1-")
	p.run(operator, p.inPod(operator, `gust demo --save-jar /tmp/words.jar
		STORM_CONF_DIR=/conf/client storm jar -c gust.state.fields=auto -c topology.workers=1 -c 'gust.topology.sites={"*": "eu"}' \
			/tmp/words.jar io.github.guststream.demo.WordCount words /tmp/words`))
	p.await("gust topology words --json", `"acked": [1-9]`)
	confs, err := filepath.Glob(p.path("supervisor-*", "data/supervisor/stormdist/words-*"))
	testbed.Must(t, err)
	if len(confs) == 0 {
		t.Fatal("no supervisor has the topology")
	}
	pod := regexp.MustCompile(`supervisor-\d`).FindString(strings.TrimPrefix(confs[0], p.dir))
	other := map[string]string{"supervisor-0": "supervisor-1", "supervisor-1": "supervisor-0"}[pod]

	mine := p.path(pod, "tmp/mine.yaml")
	testbed.Must(t, os.WriteFile(mine, []byte("name: mine\nspouts: [{id: one, command: cat, fields: [n]}]"), 0o600))
	t.Run("commands", func(t *testing.T) {
		for _, command := range []string{
			"gust site invite", "gust site grant us run", "gust site accept us 0", "gust site rm us", "gust drain gust-" + other + "." + podDomain,
			"storm kill words", "storm deactivate words", "gust submit " + mine,
		} {
			if out, err := p.try(pod, command); err == nil || !strings.Contains(out, "not authorized") {
				t.Errorf("%s: %v:\n%s", command, err, out[max(len(out)-1000, 0):])
			}
		}
	})
	t.Run("ZooKeeper", func(t *testing.T) { p.writeZnodes(t, pod, filepath.Base(confs[0])) })
	t.Run("posing as another supervisor", func(t *testing.T) { p.pose(t, pod, other) })
	t.Run("the token of another user's topology", func(t *testing.T) { p.killWithToken(t, pod, confs[0]) })

	// The rights suffice for a migration, a tap, a restart and a hand-over.
	p.run(operator, "gust move words count --to gust-"+other+"."+podDomain)
	p.await("gust tap words split -n 1 --json", `"values"`)
	p.running[pod].Kill()
	p.start(pod)
	p.await("gust top --json", `"supervisors": 2`)
	p.running[other].Signal(syscall.SIGTERM)
	p.await("gust events", "drained")
	for _, name := range []string{pod, other} {
		log, err := os.ReadFile(p.path(name, "out"))
		testbed.Must(t, err)
		for _, line := range regexp.MustCompile(`(?m)^.*(not authenticated|not authorized|does not have).*$`).FindAll(log, 5) {
			t.Errorf("%s lacks a right: %s", name, line)
		}
	}
}

func (p *pods) writeZnodes(t *testing.T, pod, id string) {
	t.Helper()
	ctx := t.Context()
	nodes := p.connect(clusterstate.ConfigFor(p.conf(pod), config.SupervisorChildopts)).Nodes()
	claims, err := p.connect(clusterstate.ConfigFrom(p.conf(operator))).Nodes().Children(ctx, "/gust-claims")
	testbed.Must(t, err)
	closed := []string{"/storms/" + id, "/assignments/" + id, "/gust-peers", "/gust-site", "/gust-copies/key"}
	for _, name := range claims {
		closed = append(closed, "/gust-claims/"+name)
	}
	var attempts []any
	for _, node := range closed {
		attempts = append(attempts, &zk.SetDataRequest{Path: nodes.Root() + node, Version: -1}, &zk.DeleteRequest{Path: nodes.Root() + node, Version: -1})
	}
	for _, node := range []string{"/gust-drains", "/storms/mine", "/leader-lock/mine", "/nimbuses/mine", "/gust-copies/mine"} {
		attempts = append(attempts, &zk.CreateRequest{Path: nodes.Root() + node, Acl: zk.WorldACL(zk.PermAll)})
	}
	for _, attempt := range attempts {
		if err := nodes.Multi(attempt); !errors.Is(err, zk.ErrNoAuth) {
			t.Errorf("%T%+[1]v: %v", attempt, err)
		}
	}
	for _, node := range []string{"/gust-peers", "/credentials/" + id, "/secretkeys/NIMBUS/" + id, "/gust-stream-door"} {
		if _, err := nodes.Get(ctx, node); !errors.Is(err, zk.ErrNoAuth) {
			t.Errorf("read %s: %v", node, err)
		}
	}
}

// killWithToken takes a topology's login from its files, and with that its token. The topology's owner is an administrator.
func (p *pods) killWithToken(t *testing.T, pod, files string) {
	t.Helper()
	ctx := t.Context()
	own, err := localstate.ReadConf(files)
	testbed.Must(t, err)
	if login := p.conf("nimbus-0").String(config.StormZookeeperAuthPayload, ""); strings.Contains(fmt.Sprint(own, p.conf(pod)), login) {
		t.Error("the pod has the daemons' ZooKeeper login")
	}
	machine, _, err := config.Load(config.Options{ConfDir: p.path(pod, "conf")})
	testbed.Must(t, err)
	credentials, err := p.connect(clusterstate.ConfigForWorker(machine, own)).Credentials(ctx, filepath.Base(files))
	testbed.Must(t, err)
	var tokens workertoken.Holder
	testbed.Must(t, tokens.Set(ctx, credentials.GetCreds()))
	way := thriftauth.WorkerClient(machine, thriftauth.Nimbus).WithToken(tokens.Login(workertoken.Nimbus)).Leader(leader.Config{})
	conn, err := rpc.Dial(ctx, p.network.Hosts["nimbus-0"]+":6667", way.RPC)
	testbed.Must(t, err)
	defer func() { testbed.Must(t, conn.Close()) }()
	nimbus := storm.NewNimbusClient(conn)
	_, err = nimbus.GetLeader(ctx) // The login works.
	testbed.Must(t, err)
	if _, refused := errors.AsType[*storm.AuthorizationException](nimbus.KillTopology(ctx, "words")); !refused {
		t.Error("the token has killed the topology")
	}
}
