// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file sets up the secured cluster, and starts Storm's or gust's daemons in it.

package secure_test

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/internal/sys/osuser"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/kdctest"
	"github.com/gust-stream/gust/internal/testbed/zktest"
	"github.com/gust-stream/gust/stateapi/server"
)

// These accounts exist on every Debian machine. The two users have principals of the same names.
const (
	service = "daemon" // runs Storm's daemons
	first   = "news"
	second  = "mail"
)

const limit = 4 * time.Minute

const stormYAML = `storm.local.hostname: localhost
storm.local.dir: DIR/local
storm.log.dir: DIR/logs
storm.metricstore.rocksdb.location: DIR/local/rocks
nimbus.seeds: [localhost]
storm.zookeeper.servers: [localhost]
nimbus.monitor.freq.secs: 2
topology.worker.logwriter.childopts: "-Xmx16m SMALL"
topology.spout.wait.progressive.level3.sleep.millis: 20
topology.bolt.wait.progressive.level2.count: 1
topology.bolt.wait.progressive.level3.sleep.millis: 20
supervisor.worker.timeout.secs: 120

storm.thrift.transport: AUTH.kerberos.KerberosSaslTransportPlugin
java.security.auth.login.config: DIR/keys/storm.jaas
storm.principal.tolocal: AUTH.KerberosPrincipalToLocal
nimbus.childopts: "-Xmx192m SMALL -Djava.security.auth.login.config=DIR/keys/storm.jaas KRB5"
supervisor.childopts: "-Xmx128m SMALL -Djava.security.auth.login.config=DIR/keys/storm.jaas KRB5"
ui.childopts: "-Djava.security.auth.login.config=DIR/keys/storm.jaas KRB5"
logviewer.childopts: "KRB5"
worker.childopts: "-Xmx128m SMALL KRB5"
storm.zookeeper.superACL: "sasl:storm"

nimbus.authorizer: AUTH.authorizer.SimpleACLAuthorizer
supervisor.authorizer: AUTH.authorizer.SupervisorSimpleACLAuthorizer
nimbus.admins: [storm, admin]
nimbus.supervisor.users: [storm, supervisor]
nimbus.users: [news, mail, listed, sync, reader, stranger, proxy]
nimbus.impersonation.authorizer: AUTH.authorizer.ImpersonationAuthorizer
nimbus.impersonation.acl:
  storm: {hosts: [localhost, 127.0.0.1], groups: ["*"]}
  proxy: {hosts: [localhost, 127.0.0.1], groups: [news]}
storm.blobstore.acl.validation.enabled: true

supervisor.run.worker.as.user: true
storm.messaging.netty.authentication: true
topology.auto-credentials: [AUTH.kerberos.AutoTGT]
nimbus.credential.renewers.classes: [AUTH.kerberos.AutoTGT]

ui.filter: org.apache.hadoop.security.authentication.server.AuthenticationFilter
ui.filter.params: {type: kerberos, kerberos.principal: HTTP/localhost@GUST.TEST, kerberos.keytab: DIR/keys/storm.keytab}
`

// cluster is one machine with all daemons.
type cluster struct {
	t       *testing.T
	dir     string
	kdc     *kdctest.KDC
	zk      *zktest.Server
	ports   map[string]int // by daemon
	daemons map[string]*testbed.Process
	tickets map[string]string // the ticket cache of each of the two users
}

func (c *cluster) path(names ...string) string { return filepath.Join(c.dir, filepath.Join(names...)) }

func newCluster(t *testing.T) *cluster {
	t.Helper()
	testbed.NeedRoot(t, "to run programs as other users")
	testbed.Need(t, testbed.Stock)
	zktest.Need(t)
	gustcluster.Need(t, testbed.JVMBudget)
	defer syscall.Umask(syscall.Umask(0o022))
	c := &cluster{t: t, dir: testbed.OpenDir(t), kdc: kdctest.Start(t), daemons: map[string]*testbed.Process{}, tickets: map[string]string{}}
	t.Cleanup(c.stop)
	c.install()
	c.writeLogins()
	var err error
	c.zk, err = zktest.StartServer(t.Context(), t.TempDir(), zktest.Options{
		JAAS: c.path("keys", "storm.jaas"), Krb5Conf: c.kdc.Conf,
		Properties: []string{"-Dzookeeper.kerberos.removeHostFromPrincipal=true", "-Dzookeeper.kerberos.removeRealmFromPrincipal=true"},
	})
	testbed.Must(t, err)
	t.Cleanup(c.zk.Stop)
	ports, err := testbed.Ports(7)
	testbed.Must(t, err)
	c.ports = map[string]int{"nimbus": ports[0], "supervisor": ports[1], "ui": ports[2], "logviewer": ports[3]}
	conf := strings.NewReplacer("DIR", c.dir, "AUTH", "org.apache.storm.security.auth", "KRB5", "-Djava.security.krb5.conf="+c.kdc.Conf,
		"SMALL", "-XX:+UseSerialGC -XX:TieredStopAtLevel=1").Replace(stormYAML)
	conf += fmt.Sprintf("nimbus.thrift.port: %d\nsupervisor.thrift.port: %d\nui.port: %d\nlogviewer.port: %d\nsupervisor.slots.ports: [%d, %d, %d]\n",
		ports[0], ports[1], ports[2], ports[3], ports[4], ports[5], ports[6])
	conf += fmt.Sprintf("storm.zookeeper.port: %d\n", c.zk.Port)
	c.write(conf, "home", "conf", "storm.yaml")
	for _, user := range []string{first, second} {
		c.write(strings.Replace(conf, "keys/storm.jaas", "logins/"+user+".jaas", 1), "conf-"+user, "storm.yaml")
	}
	return c
}

func (c *cluster) write(text string, names ...string) {
	c.t.Helper()
	path := c.path(names...)
	testbed.Must(c.t, os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o644))
}

// install copies Storm and gust to where all users can reach them, and makes the directories of the service account.
func (c *cluster) install() {
	c.t.Helper()
	home, err := testbed.Stock()
	binary, err2 := testbed.Binary()
	testbed.Must(c.t, err, err2)
	launcher := os.Getenv("GUST_WORKER_LAUNCHER")
	if launcher == "" {
		launcher = c.build("./launcher")
	}
	c.ok(c.run(nil, "sh", "-ec", `cd "$0"; cp -rL "$1" home; chmod -R a+rX,go-w home; mkdir -p home/bin; install "$2" gust; ln -s gust storm
		install -g $4 -m 6550 "$3" home/bin/worker-launcher; install -d -o $4 -g $4 local logs; install -d -o $4 -m 700 keys`,
		c.dir, home, binary, launcher, service))
}

func (c *cluster) build(pkg string) string {
	c.t.Helper()
	program := filepath.Join(c.t.TempDir(), filepath.Base(pkg))
	harness.Build(c.t, program, pkg)
	return program
}

// writeLogins writes the daemons' keytab and JAAS file, which only they can read, and a JAAS file for each user.
func (c *cluster) writeLogins() {
	c.t.Helper()
	section := func(name, options string) string {
		return name + " {\n  com.sun.security.auth.module.Krb5LoginModule required\n  " + options + ";\n};\n"
	}
	keyed := func(keytab, principal, service string) string {
		return fmt.Sprintf(`useKeyTab=true keyTab=%q storeKey=true useTicketCache=false serviceName=%q principal="%s@%s"`, keytab, service, principal, c.kdc.Realm)
	}
	keytab := c.path("keys", "storm.keytab")
	c.ok(c.run(nil, "install", "-o", service, "-m", "600", c.kdc.Keytab(c.t, "storm", "storm/localhost", "zookeeper/localhost", "HTTP/localhost"), keytab))
	c.write(section("StormServer", keyed(keytab, "storm/localhost", "storm"))+section("StormClient", keyed(keytab, "storm", "storm"))+
		section("Client", keyed(keytab, "storm", "zookeeper"))+section("Server", keyed(keytab, "zookeeper/localhost", "zookeeper")), "keys", "storm.jaas")

	others := []string{"listed", "sync", "reader", "stranger", "outsider", "admin", "supervisor", "proxy"}
	keytab = c.kdc.Keytab(c.t, others...)
	for _, user := range others {
		c.write(section("StormClient", keyed(keytab, user, "storm")), "logins", user+".jaas")
	}
	for _, user := range []string{first, second} {
		c.tickets[user] = c.path("logins", user+".cache")
		c.ok(c.run(nil, "install", "-o", user, "-m", "600", c.kdc.Cache(c.t, user, "-f", "-r", "2d"), c.tickets[user]))
		c.write(section("StormClient", fmt.Sprintf(`useTicketCache=true ticketCache=%q doNotPrompt=true serviceName="storm"`, c.tickets[user])),
			"logins", user+".jaas")
	}
}

func (c *cluster) stop() {
	for _, p := range c.daemons {
		p.Kill()
	}
	if c.t.Failed() {
		for _, pattern := range []string{"*.out", "logs/stock-*.log", "logs/workers-artifacts/*/*/worker.log*"} {
			logs, _ := filepath.Glob(c.path(pattern))
			for _, log := range logs {
				c.t.Logf("%s:\n%s", log, testbed.Tail(log))
			}
		}
	}
	testbed.Must(c.t, testbed.Sweep(c.dir), os.RemoveAll(server.MemoryDir(c.path("local", "state"))))
}

// as returns a command line that runs as a user of the machine.
func as(user string, argv ...string) []string {
	return append([]string{"setpriv", "--reuid", user, "--regid", user, "--init-groups", "--pdeathsig", "keep"}, argv...)
}

// startStock starts one of Storm's daemons with the options that its script would take from storm.yaml.
func (c *cluster) startStock(name, class string) {
	c.t.Helper()
	conf, err := os.ReadFile(c.path("home", "conf", "storm.yaml"))
	testbed.Must(c.t, err)
	_, options, _ := strings.Cut(string(conf), "\n"+name+`.childopts: "`)
	options, _, _ = strings.Cut(options, `"`)
	c.start(name, "stock-"+name, as(service, slices.Concat([]string{"java"}, strings.Fields(options), []string{
		"-Dstorm.home=" + c.path("home"), "-Dstorm.log.dir=" + c.path("logs"), "-Dlogfile.name=stock-" + name + ".log",
		"-Dlog4j.configurationFile=" + c.path("home", "log4j2", "cluster.xml"), "-cp", c.path("home", "lib", "*") + ":" + c.path("home", "conf"), class,
	})...))
}

func (c *cluster) startGust(name, user string) {
	c.t.Helper()
	c.start(name, "gust-"+name, as(user, c.path("gust"), name))
}

func (c *cluster) start(name, title string, argv []string) {
	c.t.Helper()
	p, err := testbed.Start(testbed.Command{
		Name: title, Log: c.path(title + ".out"), Dir: c.dir, Argv: append([]string{"sh", "-c", `umask 022; exec "$@"`, "sh"}, argv...),
		Env: []string{"STORM_HOME=" + c.path("home"), "STORM_CONF_DIR=" + c.path("home", "conf"), "HOME=" + c.dir},
	})
	testbed.Must(c.t, err)
	c.daemons[name] = p
	c.await(title+" to listen", func() bool {
		testbed.Must(c.t, p.Ended())
		conn, err := net.Dial("tcp", fmt.Sprint("127.0.0.1:", c.ports[name]))
		return err == nil && conn.Close() == nil
	})
}

// letWorkersStart lets everybody list the znodes whose existence Storm's workers test. This release of ZooKeeper requires that, and
// Storm's Nimbus does not grant it.
func (c *cluster) letWorkersStart() {
	c.t.Helper()
	java := []string{"java", "-Xmx96m", "-XX:TieredStopAtLevel=1", "-cp", c.path("home", "lib", "*")}
	var script strings.Builder
	nodes := []string{"", "/assignments", "/storms", "/supervisors", "/workerbeats", "/errors", "/blobstore", "/nimbuses", "/logconfigs"}
	if testbed.Version == testbed.Storm2 {
		nodes = append(nodes, "/backpressure")
	}
	for _, node := range nodes {
		fmt.Fprintf(&script, "setAcl /storm%s sasl:storm:cdrwa,world:anyone:r\n", node)
	}
	c.ok(c.run(nil, slices.Concat([]string{"sh", "-c", `printf %s "$0" | "$@"`, script.String() + "quit\n"}, java, []string{
		"-Djava.security.auth.login.config=" + c.path("keys", "storm.jaas"), "-Djava.security.krb5.conf=" + c.kdc.Conf,
		"org.apache.zookeeper.ZooKeeperMain", "-waitforconnection", "-server", fmt.Sprint("localhost:", c.zk.Port),
	})...))
}

// run runs a command to its end. The error includes the output.
func (c *cluster) run(env []string, argv ...string) (string, error) {
	ctx, cancel := context.WithTimeout(c.t.Context(), 2*limit)
	defer cancel()
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Env = append(os.Environ(), env...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s", strings.Join(argv, " "), err, out[max(0, len(out)-6000):])
	}
	return string(out), err
}

func (c *cluster) ok(out string, err error) string {
	c.t.Helper()
	testbed.Must(c.t, err)
	return out
}

func (c *cluster) await(what string, holds func() bool) {
	c.t.Helper()
	testbed.Poll{Limit: limit, Every: 250 * time.Millisecond}.Until(c.t, what, holds)
	c.t.Log(time.Now().Format(time.TimeOnly), "seen:", what)
}

func (c *cluster) account(name string) *osuser.Account {
	c.t.Helper()
	user, err := osuser.Lookup(name)
	testbed.Must(c.t, err)
	return user
}
