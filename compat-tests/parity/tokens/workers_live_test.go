// SPDX-License-Identifier: Apache-2.0

//go:build live

package tokens

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/workertoken"
	"github.com/gust-stream/gust/internal/security/thriftauth"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/kdctest"
	"github.com/gust-stream/gust/internal/testbed/plugintest"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	krb5Module = "com.sun.security.auth.module.Krb5LoginModule required doNotPrompt=true"
)

func TestWorkersUseTokensOverTLS(t *testing.T) { tokensWithoutKerberos(t, gustTransport) }

func TestWorkersUseTokensWithoutKerberos(t *testing.T) {
	tokensWithoutKerberos(t, authPackage+"digest.DigestSaslTransportPlugin")
}

// TestWorkersUseTokens runs a stock Java worker and a Go worker under Kerberos. The daemons' authorizer records its callers. A token
// names "alice", whereas her own login is "alice@GUST.TEST" and that of the daemons is "storm/localhost@GUST.TEST".
func TestWorkersUseTokens(t *testing.T) {
	gustcluster.Need(t, 2)
	kdc, home := kdctest.Start(t), plugintest.NewHome(t)
	jaas, krb5 := filepath.Join(t.TempDir(), "jaas.conf"), "-Djava.security.krb5.conf="+kdc.Conf
	r := newRig(t, config.Conf{
		config.StormThriftTransport: authPackage + "kerberos.KerberosSaslTransportPlugin", config.JavaSecurityAuthLoginConfig: jaas,
		config.StormPrincipalTolocal: authPackage + "KerberosPrincipalToLocal", config.GustPluginsChildopts: home.Childopts,
		config.NimbusAuthorizer: plugintest.Authorizer, config.SupervisorAuthorizer: plugintest.Authorizer, config.DrpcAuthorizer: plugintest.Authorizer,
		config.NimbusCredentialRenewersFreqSecs: int64(1), config.TaskCredentialsPollSecs: int64(1), config.TopologyWorkerChildopts: krb5,
	})
	daemon := fmt.Sprintf(`%s useKeyTab=true keyTab=%q principal="storm/localhost" serviceName="storm";`, krb5Module, kdc.Keytab(t, "storm/localhost"))
	testbed.Must(t, os.WriteFile(jaas, fmt.Appendf(nil, "StormServer { %s };\nStormClient { %[1]s };\n", daemon), 0o600))
	asAlice := config.JavaSecurityAuthLoginConfig + "=" + r.write("alice.conf",
		fmt.Sprintf(`StormClient { %s useTicketCache=true ticketCache=%q serviceName="storm"; };`, krb5Module, kdc.Cache(t, "alice", "-f", "-A", "-r", "1d")))
	r.env = append(append(r.env, kdc.Env()...), "STORM_EXT_CLASSPATH_DAEMON="+home.Jar, "STORM_JAR_JVM_OPTS="+krb5+" -XX:TieredStopAtLevel=1")
	state := r.startZooKeeper()
	r.start("nimbus", config.NimbusThriftPort)
	supervisor := r.start("supervisor", config.SupervisorThriftPort)
	r.start("drpc", config.DrpcInvocationsPort)

	jar := testbed.Need(t, harness.Jar)
	r.run("submit", "testdata/idle/idle.yaml", "-c", asAlice)
	r.run("storm", "jar", jar, "org.gust.compat.DrpcEcho", "echo", filepath.Join(r.dir, "out"), "-c", asAlice,
		"-c", config.TopologyAutoCredentials+`=["`+authPackage+`kerberos.AutoTGT"]`)
	bothBeat := func(what string) {
		const beat = "permit alice sendSupervisorWorkerHeartbeat "
		idle, echo := home.Calls(beat+"idle"), home.Calls(beat+"echo")
		r.await("the Go worker "+what, func() bool { return home.Calls(beat+"idle") > idle+1 })
		r.await("the Java worker "+what, func() bool { return home.Calls(beat+"echo") > echo+1 })
	}
	bothBeat("to call its supervisor")
	if out := r.run("storm", "drpc-client", "echo", "hello", "-c", asAlice); !strings.Contains(out, `=> "hello"`) || home.Calls("permit alice result echo") == 0 {
		t.Errorf("the DRPC call prints %s", out)
	}
	ids, err := state.Storms(t.Context())
	testbed.Must(t, err)
	echo, idle := ids[0], ids[1]
	r.checkTickets(echo, asAlice, kdc)

	// Without their keys, the tokens are replaced at once, and a Nimbus that has not seen the old ones refuses them.
	old := r.credentials(state, idle)
	for _, id := range ids {
		testbed.Must(t, state.RemoveTokenKeys(t.Context(), workertoken.Nimbus, id))
	}
	r.await("the old token to be replaced", func() bool {
		return r.credentials(state, idle)["STORM_WORKER_TOKEN_NIMBUS"] != old["STORM_WORKER_TOKEN_NIMBUS"]
	})
	if err := r.beat(old, idle); err == nil {
		t.Error("Nimbus accepts a token whose key is gone")
	}
	current := r.credentials(state, idle)
	r.checkOwnTopologyOnly(current, idle, echo)
	supervisor.Kill()
	bothBeat("to call Nimbus with its renewed token")

	r.run("storm", "kill", "idle", "-w", "0", "-c", asAlice)
	r.await("the token of the killed topology to be refused at the login", func() bool {
		conn, err := r.dial(current, thriftauth.Nimbus)
		return err != nil || conn.Close() != nil
	})
}

// checkTickets checks that the ticket of the submit, and that of an upload, reach the Java worker.
func (r *rig) checkTickets(id, asAlice string, kdc *kdctest.KDC) {
	r.t.Helper()
	logged := func(text string) int {
		logs, _ := filepath.Glob(filepath.Join(r.dir, "logs", "workers-artifacts", id, "*", "worker.log"))
		log, err := os.ReadFile(logs[0])
		testbed.Must(r.t, err)
		return strings.Count(string(log), text)
	}
	before := logged("Populating TGT from credentials")
	r.write("alice.conf", fmt.Sprintf(`StormClient { %s useTicketCache=true ticketCache=%q serviceName="storm"; };`,
		krb5Module, kdc.Cache(r.t, "alice", "-f", "-A", "-r", "2d")))
	r.run("storm", "upload-credentials", "-e", "echo", "-c", asAlice)
	r.await("the worker to take the new ticket", func() bool { return logged("Populating TGT from credentials") > before })
	if before == 0 || logged("No TGT found") > 0 {
		r.t.Error("the worker has been without a ticket")
	}
	if out, err := r.try("storm", "upload-credentials", "idle", "key", "value"); err == nil || !strings.Contains(out, "belongs to alice") {
		r.t.Errorf("an upload by the daemons' user prints %s", out)
	}
	r.run("storm", "upload-credentials", "idle", "key", "value", "--user", "alice")
}

func (r *rig) credentials(state *cluster.State, id string) map[string]string {
	r.t.Helper()
	stored, err := state.Credentials(r.t.Context(), id)
	testbed.Must(r.t, err)
	return stored.Creds
}

// dial logs in to Nimbus or to the supervisor with the token among the credentials.
func (r *rig) dial(credentials map[string]string, port thriftauth.Port) (*rpc.Client, error) {
	r.t.Helper()
	var tokens workertoken.Holder
	testbed.Must(r.t, tokens.Set(r.t.Context(), credentials))
	service, key := workertoken.Nimbus, config.NimbusThriftPort
	if port == thriftauth.Supervisor {
		service, key = workertoken.Supervisor, config.SupervisorThriftPort
	}
	client := thriftauth.WorkerClient(r.conf, port).WithToken(tokens.Login(service))
	return rpc.Dial(r.t.Context(), r.addr(key), client.Config(rpc.ClientConfig{ConnectTimeout: patience, CallTimeout: patience}))
}

// beatAt sends a heartbeat for a topology. Nimbus and supervisors have the same call for it.
func (r *rig) beatAt(port thriftauth.Port, credentials map[string]string, id string) error {
	conn, err := r.dial(credentials, port)
	if err != nil {
		return err
	}
	beat := &storm.SupervisorWorkerHeartbeat{StormID: id, Executors: []*storm.ExecutorInfo{}}
	return errors.Join(storm.NewSupervisorClient(conn).SendSupervisorWorkerHeartbeat(r.t.Context(), beat), conn.Close())
}

func (r *rig) beat(credentials map[string]string, id string) error {
	return r.beatAt(thriftauth.Nimbus, credentials, id)
}

// checkOwnTopologyOnly checks that a token does not serve for another topology of the same owner.
func (r *rig) checkOwnTopologyOnly(credentials map[string]string, own, other string) {
	r.t.Helper()
	for _, port := range []thriftauth.Port{thriftauth.Nimbus, thriftauth.Supervisor} {
		testbed.Must(r.t, r.beatAt(port, credentials, own))
		err := r.beatAt(port, credentials, other)
		if _, denied := errors.AsType[*storm.AuthorizationException](err); !denied {
			r.t.Errorf("a heartbeat for another topology at port %d returns %v", port, err)
		}
	}
}
