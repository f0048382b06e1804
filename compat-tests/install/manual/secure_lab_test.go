// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file gives the test of the security page its machines: a network namespace and an ordinary account for each.

package manual

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/internal/netns"
	"github.com/gust-stream/gust/internal/testbed"
)

// firstAccount is the first of the user ids that the machines get.
const firstAccount = 61000

const replicationPort = "6630"

// machine is a host of the cluster or a user's computer. It cannot read the home directory of any other.
type machine struct {
	name, address, home string
	uid                 int
	enter, account      []string // the commands that enter its network, and that become its user
}

// newMachines makes the machines. Each has gust, a Storm home and app.jar below dir, and resolves the names of the others.
func newMachines(t *testing.T, dir string, names ...string) map[string]*machine {
	t.Helper()
	binary := testbed.Gust(t)
	home := testbed.Need(t, testbed.Home)
	network := netns.New(t, names...)
	shm, err := os.MkdirTemp("/dev/shm", "secure-") //nolint:usetesting // keyed state needs a tmpfs
	testbed.Must(t, err)
	testbed.Must(t, os.Chmod(shm, os.ModeSticky|0o777))
	t.Cleanup(func() { testbed.Must(t, errors.Join(testbed.Sweep(dir), os.RemoveAll(shm))) })
	outside(t, "install", "-D", binary, filepath.Join(dir, "gust/bin/gust"))
	testbed.Must(t, os.Symlink("gust", filepath.Join(dir, "gust/bin/storm")))
	for _, part := range []string{"lib-worker", "conf", "log4j2"} {
		testbed.Must(t, os.CopyFS(filepath.Join(dir, "gust/storm", part), os.DirFS(filepath.Join(home, part))))
	}
	hosts, passwd, machines := "127.0.0.1 localhost\n", "root:x:0:0::/root:/bin/sh\n", map[string]*machine{}
	for i, name := range names {
		m := &machine{name: name, address: network.Hosts[name], home: filepath.Join(dir, name), uid: firstAccount + i}
		testbed.Must(t, os.Mkdir(m.home, 0o700))
		testbed.Must(t, os.Chown(m.home, m.uid, m.uid))
		// "ip netns exec" gives the command mounts of its own.
		m.enter = slices.Concat(network.Under()[name], []string{
			"unshare", "--uts", "sh", "-ec", `for f in hosts passwd; do mount --bind "$0/$f" /etc/$f; done; mount --bind "$1" /dev/shm; hostname "$2"; shift 2; exec "$@"`,
			dir, shm, name,
		})
		id := strconv.Itoa(m.uid)
		m.account = []string{
			"setpriv", "--reuid", id, "--regid", id, "--clear-groups",
			"env", "-i", "HOME=" + m.home, "TMPDIR=" + m.home, "PATH=" + dir + "/gust/bin:" + javaDir(t) + ":/usr/bin:/bin",
			"STORM_CONF_DIR=" + m.home + "/.storm",
		}
		passwd += fmt.Sprintf("%s:x:%s:%[2]s::%s:/bin/sh\n", name, id, m.home)
		hosts, machines[name] = hosts+m.address+" "+name+"\n", m
	}
	testbed.Must(t, os.WriteFile(filepath.Join(dir, "hosts"), []byte(hosts), 0o644))
	testbed.Must(t, os.WriteFile(filepath.Join(dir, "passwd"), []byte(passwd), 0o644))
	return machines
}

// becomeRoot makes the machine's commands run as root, in a home directory that all accounts can enter.
func (m *machine) becomeRoot(t *testing.T) {
	t.Helper()
	m.uid, m.account = 0, m.account[slices.Index(m.account, "env"):]
	testbed.Must(t, errors.Join(os.Chown(m.home, 0, 0), os.Chmod(m.home, 0o755)))
}

func (m *machine) argv(script string) []string {
	return slices.Concat(m.enter, m.account, []string{"bash", "-ec", script})
}

// try runs a script in the home directory.
func (m *machine) try(t *testing.T, script string) (string, error) {
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	argv := m.argv(script)
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Dir, cmd.WaitDelay = m.home, time.Second
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (m *machine) run(t *testing.T, script string) string {
	t.Helper()
	out, err := m.try(t, script)
	if err != nil {
		t.Fatalf("%s: %s: %v:\n%s", m.name, script, err, out)
	}
	return out
}

// refused runs a script that must fail, and must say why.
func (m *machine) refused(t *testing.T, script, pattern string) {
	t.Helper()
	if out, err := m.try(t, script); err == nil || !regexp.MustCompile(pattern).MatchString(out) {
		t.Errorf("%s: %s: want a failure with %s, got %v:\n%s", m.name, script, pattern, err, out)
	}
}

// await repeats a script until its output matches.
func (m *machine) await(t *testing.T, script, pattern string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	var out string
	if err := testbed.Await(ctx, pattern, 500*time.Millisecond, func() (bool, error) {
		out, _ = m.try(t, script)
		return regexp.MustCompile(pattern).MatchString(out), nil
	}); err != nil {
		t.Fatalf("%s: %s: %v:\n%s", m.name, script, err, out[max(0, len(out)-6000):])
	}
}

// start runs a daemon until the test ends.
func (m *machine) start(t *testing.T, daemon string) *testbed.Process {
	t.Helper()
	p, err := testbed.Start(testbed.Command{
		Name: m.name + " " + daemon, Log: m.home + "-" + daemon + ".log", Dir: m.home, Argv: m.argv("exec gust " + daemon),
	})
	testbed.Must(t, err)
	t.Cleanup(func() {
		if p.Stop(); t.Failed() {
			t.Logf("%s on %s:\n%s", daemon, m.name, testbed.Tail(m.home+"-"+daemon+".log"))
		}
	})
	return p
}

// receive stands in for scp.
func (m *machine) receive(t *testing.T, path string) {
	t.Helper()
	outside(t, "cp", "-r", path, m.home)
	outside(t, "chown", "-R", fmt.Sprintf("%d:%[1]d", m.uid), filepath.Join(m.home, filepath.Base(path)))
}

// listening returns the ports that other machines can reach.
func (m *machine) listening(t *testing.T) (ports []string) {
	t.Helper()
	for _, found := range regexp.MustCompile(`(?m)^LISTEN +\d+ +\d+ +(\S+):(\d+) `).FindAllStringSubmatch(m.run(t, "ss -Hltn"), -1) {
		if ip := net.ParseIP(found[1]); !ip.IsLoopback() && found[1] != "[::1]" {
			ports = append(ports, found[2])
		}
	}
	slices.Sort(ports)
	return slices.Compact(ports)
}

// knock connects to a port over TLS without a certificate. It returns the server's certificate, and the error that ends the connection.
func (m *machine) knock(t *testing.T, port string) (server *x509.Certificate, err error) {
	conn := m.dial(t, port)
	defer conn.Close()           //nolint:errcheck // the server has already closed it
	if port == replicationPort { // Both ends first send a greeting that says whether they use TLS. Its own will do as an answer.
		const greeting = 44
		_, err := io.CopyN(conn, io.LimitReader(conn, greeting), greeting)
		testbed.Must(t, err)
	}
	// In TLS 1.3 the refusal follows the client's handshake, so it takes a read.
	_, err = tls.Client(conn, &tls.Config{InsecureSkipVerify: true, VerifyConnection: func(s tls.ConnectionState) error {
		server = s.PeerCertificates[0]
		return nil
	}}).Read(make([]byte, 1))
	return server, err
}

func (m *machine) dial(t *testing.T, port string) net.Conn {
	t.Helper()
	conn, err := (&net.Dialer{}).DialContext(t.Context(), "tcp", net.JoinHostPort(m.address, port))
	testbed.Must(t, err)
	testbed.Must(t, conn.SetDeadline(time.Now().Add(time.Minute)))
	return conn
}

// askPlainly sends a request without TLS, and returns the answer.
func (m *machine) askPlainly(t *testing.T, port, request string) []byte {
	t.Helper()
	conn := m.dial(t, port)
	defer conn.Close() //nolint:errcheck // the server has already closed it
	_, err := io.WriteString(conn, request)
	testbed.Must(t, err)
	answer, err := io.ReadAll(conn)
	if os.IsTimeout(err) {
		t.Errorf("%s:%s keeps a connection without TLS open after answering %q", m.name, port, answer)
	}
	return answer
}

// get fetches a page as a browser does that has imported a user's certificates.
func (m *machine) get(t *testing.T, user *machine, port, path string) (int, string) {
	t.Helper()
	out, _ := user.try(t, fmt.Sprintf(`cd .storm/secure; curl -sS --cacert ca.crt --cert-type P12 --cert "user.p12:$(cat user.password)" -w '%%{http_code}' 'https://%s:%s%s'`,
		m.name, port, path))
	status, err := strconv.Atoi(out[max(0, len(out)-3):])
	if err != nil {
		return http.StatusBadGateway, out
	}
	return status, out
}

func withinMinutes(t *testing.T, n time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), n*time.Minute)
	t.Cleanup(cancel)
	return ctx
}

// javaDir returns the directory of the test's own java, because the system's may be too old for Storm.
func javaDir(t *testing.T) string {
	t.Helper()
	java, err := exec.LookPath("java")
	testbed.Must(t, err)
	java, err = filepath.EvalSymlinks(java)
	testbed.Must(t, err)
	return filepath.Dir(java)
}
