// SPDX-License-Identifier: Apache-2.0

package container

// This file creates a class-data archive by running the JDK.

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/localstate"
)

// archiveTimeout bounds the making of one archive; it takes some seconds of one processor.
const archiveTimeout = 5 * time.Minute

// archiveError reports that this JDK cannot create an archive of these jars, so a retry would not help.
type archiveError struct {
	args   []string
	output string
	err    error
}

func (e *archiveError) Error() string {
	return fmt.Sprintf("java %s: %v: %s", e.args[0], e.err, strings.TrimSpace(e.output))
}

func (e *archiveError) Unwrap() error { return e.err }

// crashed reports whether a JVM was ended by a signal. Unlike an error exit, that may not happen again.
func crashed(err error) bool {
	exit, ok := errors.AsType[*exec.ExitError](err)
	return ok && exit.ExitCode() < 0
}

// make writes the archive under a temporary name, checks that a JVM accepts it, and renames it.
func (a *archives) make(ctx context.Context, spec archiveSpec) error {
	ctx, cancel := context.WithTimeout(ctx, archiveTimeout)
	defer cancel()
	start := time.Now()
	work := localstate.TempName(a.dir(), spec.key)
	if err := os.Mkdir(work, 0o700); err != nil {
		return err
	}
	defer os.RemoveAll(work) //nolint:errcheck // what stays is removed by dropOld
	list, archive := filepath.Join(work, "classes"), filepath.Join(work, "archive")
	if err := os.WriteFile(list, []byte(allClasses(spec)), 0o600); err != nil {
		return err
	}
	classPath := strings.Join(spec.jars, ":")
	err := a.java(ctx, spec, work, "-Xshare:dump", "-XX:SharedClassListFile="+list, "-XX:SharedArchiveFile="+archive, "-cp", classPath)
	if err != nil {
		return err
	}
	if err := a.java(ctx, spec, work, "-Xshare:on", "-XX:SharedArchiveFile="+archive, "-cp", classPath+":"+work, "-version"); err != nil {
		return err
	}
	f, err := os.Open(archive)
	if err != nil {
		return err
	}
	info, err := f.Stat()
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil { // the JVM does not sync what it writes
		return err
	}
	if err := errors.Join(os.Chmod(archive, 0o644), os.Rename(archive, a.file(spec)), regularfile.SyncDir(a.dir())); err != nil {
		return err
	}
	a.log.Info("class-data archive made", zap.String("file", a.file(spec)), zap.Int64("bytes", info.Size()),
		zap.Duration("took", time.Since(start)))
	return nil
}

// allClasses returns the JDK's own list of common classes, if it has one, together with the list for the nearest release of Java.
func allClasses(spec archiveSpec) string {
	home := filepath.Dir(filepath.Dir(spec.java))
	ours := classList17
	if spec.javaMajor >= 25 {
		ours = classList25
	}
	// The lines about lambdas name internals of the list's own JDK, and another one may crash on them.
	if spec.javaMajor != 17 && spec.javaMajor != 25 {
		ours = strings.Join(slices.DeleteFunc(strings.Split(ours, "\n"), func(line string) bool { return strings.HasPrefix(line, "@") }), "\n")
	}
	own, _ := os.ReadFile(filepath.Join(home, "lib", "classlist")) // Without it, our list still has the JDK classes that only Storm needs.
	return strings.TrimSpace(strings.TrimSpace(string(own))+"\n"+ours) + "\n"
}

// java runs a JVM at the lowest priority, because workers may be starting at the same time.
func (a *archives) java(ctx context.Context, spec archiveSpec, dir string, args ...string) error {
	// Only G1 puts objects of the JDK's own start into the archive, and most collectors can use them.
	usual := []string{"-XX:+UseG1GC", "-Xmx256m"}
	cmd := exec.CommandContext(ctx, spec.java, slices.Concat(args[:1], usual, spec.options, args[1:])...)
	cmd.Dir, cmd.Env = dir, a.environ
	output := &tailBuffer{}
	cmd.Stdout, cmd.Stderr = output, output
	if err := cmd.Start(); err != nil {
		return err
	}
	_ = unix.Setpriority(unix.PRIO_PROCESS, cmd.Process.Pid, 19) // A failure only leaves the normal priority.
	if err := cmd.Wait(); err != nil {
		return &archiveError{args: args, output: string(output.tail), err: err}
	}
	return nil
}

// tailBuffer keeps the end of what is written to it.
type tailBuffer struct{ tail []byte }

const tailBytes = 4096

func (b *tailBuffer) Write(p []byte) (int, error) {
	b.tail = append(b.tail, p...)
	if n := len(b.tail); n > tailBytes {
		b.tail = append(b.tail[:0], b.tail[n-tailBytes:]...)
	}
	return len(p), nil
}
