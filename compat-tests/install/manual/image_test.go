// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file builds the file tree of the container image and runs containers on it, without a container engine.

package manual

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/gust-stream/gust/internal/testbed"
)

// image is the result of the Dockerfile.
type image struct {
	*lab
	layers          string // as overlayfs takes them
	env, entrypoint []string
	workdir         string
}

// buildImage carries out the Dockerfile on the Debian root. That root has the packages already, so the step that installs them checks this instead.
func (l *lab) buildImage() *image {
	t := l.t
	t.Helper()
	root, err := testbed.Root()
	testbed.Must(t, err)
	im := &image{lab: l, layers: l.debian, env: []string{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}, workdir: "/"}
	step := func(script string, mounts ...string) {
		dir := t.TempDir()
		l.start(system{
			name: "builder", dir: dir, lower: im.layers, shm: "64m", mode: "rw", mounts: mounts,
			argv: slices.Concat([]string{"env", "-i"}, im.env, []string{"sh", "-c", script}),
		}).awaitExit(0)
		im.layers = filepath.Join(dir, "upper") + ":" + im.layers
	}
	dockerfile := strings.NewReplacer("\\\n", "", "${TARGETARCH:-amd64}", runtime.GOARCH).Replace(string(checkout(t, "packaging/container/Dockerfile")))
	for line := range strings.Lines(dockerfile) {
		instruction, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
		words := strings.Fields(rest)
		switch instruction {
		case "", "#", "ARG", "CMD":
		case "FROM":
			expect(t, rest, `^python:.*-trixie$`)
		case "ENV":
			im.env = append(im.env, words...)
		case "WORKDIR":
			im.workdir = rest
		case "ENTRYPOINT":
			testbed.Must(t, yaml.Unmarshal([]byte(rest), &im.entrypoint))
		case "ADD":
			step("tar -xzf /mnt/source -C "+words[1], l.distFile(strings.TrimPrefix(words[0], "dist/"))+":/mnt/source:ro")
		case "COPY":
			step("cp -p /mnt/source "+words[1], filepath.Join(root, words[0])+":/mnt/source:ro")
		case "RUN":
			step(`apt_get() { [ "$1" = update ] || { shift 3; dpkg --status "$@" >/dev/null; }; }; ` + strings.ReplaceAll(rest, "apt-get", "apt_get"))
		default:
			t.Fatalf("this test cannot carry out %s", line)
		}
	}
	return im
}

// container holds the options of "docker run".
type container struct {
	host     string
	user     string // a uid; "" is root
	readOnly bool
	shm      string
	mounts   []string
	env      []string
	command  []string
	// direct skips the entry point, as "command" does in Kubernetes.
	direct bool
}

func (im *image) run(c container) running {
	im.t.Helper()
	argv := slices.Concat([]string{"env", "-i", "--chdir", im.workdir, "HOME=/"}, im.env, c.env)
	if c.user != "" {
		argv = append(argv, "setpriv", "--reuid", c.user, "--regid", "0", "--clear-groups")
	}
	if !c.direct {
		argv = append(argv, im.entrypoint...)
	}
	mode := "rw"
	if c.readOnly {
		mode = "ro"
	}
	return im.start(system{name: c.host, dir: im.t.TempDir(), lower: im.layers, shm: cmp.Or(c.shm, "64m"), mode: mode, mounts: c.mounts, argv: append(argv, c.command...)})
}

// trustLab returns the environment with which a container trusts the lab's hosts.
func (im *image) trustLab() []string {
	return []string{"GUST_TRUSTED_NETWORKS=" + strings.TrimSuffix(im.network.Center, "1") + "0/24"}
}

// volume returns a new directory of root's, and its mount.
func (im *image) volume(target string, mode os.FileMode) (dir, mount string) {
	im.t.Helper()
	dir = im.t.TempDir()
	testbed.Must(im.t, os.Chmod(dir, mode))
	return dir, dir + ":" + target + ":rw"
}

// awaitExit waits until the system has ended with a status, and returns its output.
func (r running) awaitExit(want int) string {
	r.t.Helper()
	ctx, cancel := context.WithTimeout(r.t.Context(), patience)
	defer cancel()
	if status, err := r.Wait(ctx); err != nil || status != want {
		r.t.Fatalf("%s ended with %d, not %d: %v\n%s", r.Name, status, want, err, r.Output())
	}
	return r.Output()
}

// exec is "docker exec", once the container's process 1 is gust. The user's commands run as root.
func (im *image) exec(r running) *user {
	im.t.Helper()
	u := &user{t: im.t, dir: im.t.TempDir(), env: im.env, shell: []string{"sh", "-ec"}, daemons: []*testbed.Process{r.Process}}
	u.await(r.Name+" to start", func() bool {
		argv := testbed.Argv(r.first())
		return len(argv) > 0 && (argv[0] == "storm" || argv[0] == "gust")
	})
	u.under = r.enter("/")
	return u
}
