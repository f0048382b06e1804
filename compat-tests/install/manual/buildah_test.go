// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file builds the image with a real builder other than BuildKit.

package manual

import (
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

// The Debian root stands in for the base image, so no registry of images is needed. The Dockerfile's apt-get uses this machine's network.
func TestImageBuiltByBuildah(t *testing.T) {
	program := testbed.NeedProgram(t, "buildah", "make debian-root")
	l, store, source := newLabWithoutJava(t, "container"), t.TempDir(), t.TempDir()
	buildah := func(under []string, args ...string) string {
		t.Helper()
		return outside(t, slices.Concat(under, []string{
			"unshare", "--mount", program, "--root", store + "/root", "--runroot", store + "/run", "--storage-driver", "overlay",
		}, args)...)
	}
	root, err := testbed.Root()
	testbed.Must(t, err)
	testbed.Must(t, os.CopyFS(source+"/packaging", os.DirFS(filepath.Join(root, "packaging"))))
	outside(t, "install", "-D", "-t", source+"/dist", l.distFile("gust-storm_*_"+runtime.GOARCH+".tar.gz"))

	buildah(nil, "from", "--name", "base", "scratch")
	buildah(nil, "add", "base", l.debian, "/")
	buildah(nil, "commit", "--rm", "base", "docker.io/library/python:3.15-slim-trixie")
	build := []string{"bud", "--pull-never", "--isolation", "chroot", "-t", "gust", "-f", source + "/packaging/container/Dockerfile"}
	if runtime.GOARCH != "amd64" {
		build = append(build, "--build-arg", "TARGETARCH="+runtime.GOARCH)
	}
	buildah(nil, append(build, source)...)

	buildah(nil, "from", "--pull-never", "--name", "gust", "gust")
	entrypoint := strings.Fields(buildah(nil, "inspect", "--format", "{{range .OCIv1.Config.Entrypoint}}{{.}} {{end}}", "gust"))
	run := func(command ...string) string {
		t.Helper()
		return buildah(l.network.Under()["container"], slices.Concat([]string{"run", "--isolation", "chroot", "gust", "--"}, entrypoint, command)...)
	}
	expect(t, run("storm", "version"), `Storm \S+ \(/apache-storm\)`)
	expect(t, run("storm", "localconfvalue", "storm.local.dir"), "/data")
	run("gust", "demo", "--save-jar", "/data/demo.jar")
	expect(t, run("stat", "-c", "owner %U", "/data/demo.jar"), "owner storm")
	expect(t, run("sh", "-c", "gust doctor --offline; true"), `Java 25 at`)
	expect(t, run("sh", "-c", "gust doctor --offline -c gust.storm.version=2.8.3; true"), `Java 21 at`)
}
