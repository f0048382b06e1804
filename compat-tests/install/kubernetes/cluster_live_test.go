// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file starts the cluster of scripts/kubernetes, and runs commands as its administrator.

package kubernetes

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/internal/testbed"
)

const (
	// runningVariable can name the directory of a cluster that runs already and has its images, which saves minutes.
	runningVariable = "GUST_TEST_KUBERNETES"
	controlPlane    = "gust-k8s"
	image           = "localhost/gust:latest"
	patience        = 8 * time.Minute
)

// cluster is an administrator's shell. Its working directory has the chart, as a clone has.
type cluster struct {
	t         *testing.T
	dir, work string
	env       []string
}

func newCluster(t *testing.T) *cluster {
	t.Helper()
	testbed.NeedRoot(t, "to run kubelets")
	testbed.JVMs(t, 2)
	parts := testbed.NeedPart(t, "build/kubernetes", "make kubernetes")
	testbed.NeedPart(t, "build/debian", "make debian-root")
	testbed.NeedPart(t, "build/dist", "make test-dist")
	root, err := testbed.Root()
	check(t, err)
	c := &cluster{t: t, dir: os.Getenv(runningVariable), work: t.TempDir()}
	check(t, os.Symlink(filepath.Join(root, "packaging"), filepath.Join(c.work, "packaging")))
	if c.dir == "" {
		c.dir = filepath.Join(t.TempDir(), "cluster")
		script := filepath.Join(root, "scripts", "kubernetes") + "/"
		testbed.Input(script)
		t.Cleanup(func() { c.outside(script+"down", c.dir) })
		c.outside(script+"up", c.dir)
		c.outside(script+"images", c.dir, buildTopologies(t))
	}
	programs := []string{filepath.Dir(helmProgram(t)), filepath.Join(parts, "conda", "bin"), filepath.Dir(testbed.Gust(t)), os.Getenv("PATH")}
	c.env = []string{"PATH=" + strings.Join(programs, ":"), "HOME=" + c.work, "KUBECONFIG=" + filepath.Join(c.dir, "admin.conf")}
	return c
}

// buildTopologies returns a directory with the JAR and the two Go programs.
func buildTopologies(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	jar, err := os.ReadFile(testbed.Need(t, harness.Jar))
	check(t, err, os.WriteFile(filepath.Join(dir, "topologies.jar"), jar, 0o644))
	for _, program := range []string{"ids", "sequence"} {
		harness.Build(t, filepath.Join(dir, program), "./testdata/"+program)
	}
	return dir
}

func (c *cluster) outside(argv ...string) {
	c.t.Helper()
	if out, err := exec.CommandContext(context.WithoutCancel(c.t.Context()), argv[0], argv[1:]...).CombinedOutput(); err != nil {
		c.t.Fatalf("%v: %v\n%s", argv, err, out)
	}
}

// try runs a script in the network namespace of the control plane.
func (c *cluster) try(script string) (string, error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(c.t.Context()), patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, "ip", "netns", "exec", controlPlane, "bash", "-eo", "pipefail", "-c", script)
	cmd.Dir = c.work
	cmd.Env = c.env
	cmd.WaitDelay = time.Second
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (c *cluster) run(script string) string {
	c.t.Helper()
	began := time.Now()
	out, err := c.try(script)
	if err != nil {
		c.t.Fatalf("%s: %v\n%.8000s\n%s", script, err, out, c.describe())
	}
	c.t.Logf("%.0f s: %.100s", time.Since(began).Seconds(), strings.TrimSpace(script))
	return out
}

// describe returns the pods and the ends of their logs.
func (c *cluster) describe() string {
	out, _ := c.try(`kubectl get pods -o wide
		for pod in $(kubectl get pods -o name); do echo "== $pod"; kubectl logs --request-timeout 5s --all-containers --tail 25 "$pod" || true; done`)
	return out
}

func (c *cluster) write(name, text string) {
	c.t.Helper()
	check(c.t, os.WriteFile(filepath.Join(c.work, name), []byte(text), 0o600))
}

// restrict makes the cluster refuse pods that do not meet the restricted Pod Security Standard.
func (c *cluster) restrict() {
	c.run("kubectl label --overwrite namespace default pod-security.kubernetes.io/enforce=restricted")
}
