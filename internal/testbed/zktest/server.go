// SPDX-License-Identifier: Apache-2.0

// This file runs a single Apache ZooKeeper server with TLS or SASL.

package zktest

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
)

// Options say how a Server is secured.
type Options struct {
	// Stores, if set, open a second port with TLS.
	Stores *Stores
	// JAAS, if set, is a file whose section Server turns on SASL. Kerberos needs Krb5Conf too.
	JAAS, Krb5Conf string
	// Properties are further JVM options, such as -Dzookeeper.kerberos.removeRealmFromPrincipal=true.
	Properties []string
}

// Server is one Apache ZooKeeper server on 127.0.0.1. It is for one goroutine.
type Server struct {
	// Port takes clients without TLS, and TLSPort those with it.
	Port, TLSPort int

	command testbed.Command
	process *testbed.Process
}

// Java returns the beginning of the command line of a small JVM that has ZooKeeper on its class path.
func Java() ([]string, error) {
	jars, err := Jars()
	return []string{"java", "-Xmx96m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", filepath.Join(jars, "*")}, err
}

// StartServer starts a server in a directory, and waits until it listens. The caller stops it.
func StartServer(ctx context.Context, dir string, o Options) (*Server, error) {
	java, err := Java()
	if err != nil {
		return nil, err
	}
	ports, err := testbed.Ports(2)
	if err != nil {
		return nil, err
	}
	s := &Server{Port: ports[0], TLSPort: ports[1]}
	conf := fmt.Sprintf("dataDir=%s\nclientPort=%d\nclientPortAddress=127.0.0.1\nmaxClientCnxns=0\nadmin.enableServer=false\npreAllocSize=1024\n", dir, s.Port)
	if o.Stores != nil {
		conf += fmt.Sprintf("secureClientPort=%d\nsecureClientPortAddress=127.0.0.1\n", s.TLSPort)
		conf += "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory\n"
		java = append(java, o.Stores.options(o.Stores.Server)...)
	}
	if o.JAAS != "" {
		conf += "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\n"
		java = append(java, "-Djava.security.auth.login.config="+o.JAAS)
	}
	if o.Krb5Conf != "" {
		java = append(java, "-Djava.security.krb5.conf="+o.Krb5Conf)
	}
	path := filepath.Join(dir, "zoo.cfg")
	if err := os.WriteFile(path, []byte(conf), 0o600); err != nil {
		return nil, err
	}
	s.command = testbed.Command{Name: "ZooKeeper", Log: filepath.Join(dir, "out"), Argv: slices.Concat(java, o.Properties, []string{
		"-Dzookeeper.jmx.log4j.disable=true", "org.apache.zookeeper.server.ZooKeeperServerMain", path,
	})}
	if err := s.Start(ctx); err != nil {
		s.Stop()
		return nil, err
	}
	return s, nil
}

// Start starts a stopped server again, with its data.
func (s *Server) Start(ctx context.Context) (err error) {
	if s.process, err = testbed.Start(s.command); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, startLimit)
	defer cancel()
	return testbed.Await(ctx, "ZooKeeper to listen", 100*time.Millisecond, func() (bool, error) {
		conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", fmt.Sprint("127.0.0.1:", s.Port))
		if err != nil {
			return false, s.process.Ended()
		}
		return true, conn.Close()
	})
}

// Stop kills the server.
func (s *Server) Stop() {
	if s.process != nil {
		s.process.Kill()
		s.process = nil
	}
}

// Jars returns the directory in which Apache ZooKeeper is laid out.
func Jars() (string, error) {
	return testbed.Find("GUST_ZOOKEEPER", filepath.Join("build", "zookeeper"), "", "make zookeeper")
}

// Need states that the test needs Apache ZooKeeper.
func Need(tb testing.TB) {
	tb.Helper()
	testbed.NeedJava(tb)
	testbed.Need(tb, Jars)
}
