// SPDX-License-Identifier: Apache-2.0

// This file creates a realm, runs its KDC, and issues keytabs and ticket caches.

package kdctest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
)

const patience = time.Minute

// clientConf takes the realm and the KDC's address. It turns off every use of DNS.
const clientConf = `[libdefaults]
  default_realm = %[1]s
  dns_lookup_kdc = false
  dns_lookup_realm = false
  dns_canonicalize_hostname = false
  qualify_shortname = ""
  rdns = false
  udp_preference_limit = 1
[realms]
  %[1]s = {
    kdc = %[2]s
  }
`

// serverConf takes the realm, the KDC's address and its directory.
const serverConf = `[kdcdefaults]
  kdc_listen = %[2]s
  kdc_tcp_listen = %[2]s
[realms]
  %[1]s = {
    database_name = %[3]s/principal
    key_stash_file = %[3]s/stash
    max_life = 10h
    max_renewable_life = 7d
    default_principal_flags = +preauth
    supported_enctypes = aes256-cts-hmac-sha1-96:normal aes128-cts-hmac-sha1-96:normal
  }
[logging]
  default = STDERR
`

// KDC is the KDC of one realm. Principals may be given without the realm, and are created when they are first named.
type KDC struct {
	Realm string
	// Conf is the path of a krb5.conf for clients and servers.
	Conf string
	// Addr is where the KDC listens for TCP and UDP.
	Addr string

	dir string

	mu      sync.Mutex
	process *testbed.Process // guarded by mu
	files   int              // guarded by mu
}

// Start runs the KDC of the realm GUST.TEST until the test ends. Every user can read its Conf.
func Start(tb testing.TB) *KDC {
	tb.Helper()
	return StartRealm(tb, "GUST.TEST")
}

// StartRealm is [Start] for another realm.
func StartRealm(tb testing.TB, realm string) *KDC {
	tb.Helper()
	testbed.NeedProgram(tb, program("krb5kdc"), "make kdc")
	dir, err := os.MkdirTemp("/tmp", "gust-kdc-") //nolint:usetesting // other users cannot enter tb.TempDir
	testbed.Must(tb, err)
	tb.Cleanup(func() { testbed.Must(tb, os.RemoveAll(dir)) })
	testbed.Must(tb, os.Chmod(dir, 0o755))
	k, err := open(dir, realm)
	testbed.Must(tb, err)
	tb.Cleanup(k.Stop)
	return k
}

// Open creates the realm GUST.TEST in an empty directory, and runs its KDC until [KDC.Close].
func Open(dir string) (*KDC, error) { return open(dir, "GUST.TEST") }

func open(dir, realm string) (*KDC, error) {
	ports, err := testbed.Ports(1)
	if err != nil {
		return nil, err
	}
	if dir, err = filepath.Abs(dir); err != nil {
		return nil, err
	}
	k := &KDC{Realm: realm, Conf: filepath.Join(dir, "krb5.conf"), Addr: fmt.Sprint("127.0.0.1:", ports[0]), dir: dir}
	if err := errors.Join(os.MkdirAll(dir, 0o755),
		os.WriteFile(k.Conf, fmt.Appendf(nil, clientConf, realm, k.Addr), 0o644),
		os.WriteFile(filepath.Join(dir, "kdc.conf"), fmt.Appendf(nil, serverConf, realm, k.Addr, dir), 0o600)); err != nil {
		return nil, err
	}
	if _, err := k.Run("kdb5_util", "create", "-s", "-r", realm, "-P", "master password of a test"); err != nil {
		return nil, err
	}
	if err := k.start(); err != nil {
		return nil, err
	}
	return k, nil
}

func (k *KDC) start() error {
	process, err := testbed.Start(testbed.Command{
		Name: "krb5kdc", Log: filepath.Join(k.dir, "kdc.log"), Env: k.Env(), Argv: []string{program("krb5kdc"), "-n", "-r", k.Realm},
	})
	if err != nil {
		return err
	}
	k.mu.Lock()
	k.process = process
	k.mu.Unlock()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	err = testbed.Await(ctx, "the KDC's port", 10*time.Millisecond, func() (bool, error) {
		if conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", k.Addr); err == nil {
			return true, conn.Close()
		}
		return false, process.Ended()
	})
	if err != nil {
		k.Stop()
	}
	return err
}

// Stop ends the KDC. Its database stays, and keytabs can still be issued.
func (k *KDC) Stop() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.process.Kill()
}

// Close ends a KDC that [Open] has started.
func (k *KDC) Close() { k.Stop() }

// Restart starts the KDC again on the same port.
func (k *KDC) Restart(tb testing.TB) {
	tb.Helper()
	k.Stop()
	testbed.Must(tb, k.start())
}

// Env returns the variables with which gust and MIT's programs use this realm. Java needs -Djava.security.krb5.conf instead.
func (k *KDC) Env() []string {
	return []string{"KRB5_CONFIG=" + k.Conf, "KRB5_KDC_PROFILE=" + filepath.Join(k.dir, "kdc.conf")}
}

// Run runs one of MIT's programs, such as kinit, and returns its output.
func (k *KDC) Run(name string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, program(name), args...)
	cmd.Env = append(append(os.Environ(), "LC_ALL=C"), k.Env()...)
	out, err := cmd.CombinedOutput()
	if errors.Is(err, os.ErrNotExist) {
		return "", fmt.Errorf("%w; make kdc installs it", err)
	}
	if err != nil {
		return string(out), fmt.Errorf("%s %s: %w\n%s", name, strings.Join(args, " "), err, out)
	}
	return string(out), nil
}

// program finds a program also for users whose PATH lacks /usr/sbin.
func program(name string) string {
	if path, err := exec.LookPath(name); err == nil {
		return path
	}
	return filepath.Join("/usr/sbin", name)
}

// Admin runs a command of kadmin, such as "modprinc -maxlife 5s ann". Its words are separated by spaces, without quoting.
func (k *KDC) Admin(query string) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	_, err := k.Run("kadmin.local", append([]string{"-r", k.Realm, "-p", "test"}, strings.Fields(query)...)...)
	return err
}

func (k *KDC) newPath(suffix string) string {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.files++
	return filepath.Join(k.dir, fmt.Sprint(k.files, suffix))
}

// NewKeytab writes the current keys of principals to a new keytab, and returns its path. Earlier keytabs stay valid.
func (k *KDC) NewKeytab(principals ...string) (string, error) {
	path := k.newPath(".keytab")
	for _, principal := range principals {
		if err := k.Admin("addprinc -randkey " + principal); err != nil && !strings.Contains(err.Error(), "already exists") {
			return "", err
		}
	}
	return path, k.Admin("ktadd -norandkey -k " + path + " " + strings.Join(principals, " "))
}

// NewCache logs a principal in with kinit and its further options, and returns the path of the new ticket cache.
func (k *KDC) NewCache(principal string, options ...string) (string, error) {
	keytab, err := k.NewKeytab(principal)
	if err != nil {
		return "", err
	}
	path := k.newPath(".cache")
	_, err = k.Run("kinit", append(append([]string{"-k", "-t", keytab, "-c", "FILE:" + path}, options...), principal)...)
	return path, err
}

// Keytab is [KDC.NewKeytab] for a test.
func (k *KDC) Keytab(tb testing.TB, principals ...string) string {
	tb.Helper()
	path, err := k.NewKeytab(principals...)
	testbed.Must(tb, err)
	return path
}

// Cache is [KDC.NewCache] for a test.
func (k *KDC) Cache(tb testing.TB, principal string, options ...string) string {
	tb.Helper()
	path, err := k.NewCache(principal, options...)
	testbed.Must(tb, err)
	return path
}

// Rotate gives a principal new keys, and adds them to a keytab, in which the old keys stay.
func (k *KDC) Rotate(tb testing.TB, keytab, principal string) {
	tb.Helper()
	testbed.Must(tb, k.Admin("ktadd -k "+keytab+" "+principal))
}
