// SPDX-License-Identifier: Apache-2.0

// This file builds the topology's JAR, which has the connector in it as users' JARs do.

package kafkawords

import (
	"archive/zip"
	"bytes"
	"context"
	_ "embed" // for the topology's source
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/kafkatest"
)

//go:embed Words.java
var source []byte

// BuildJar compiles the topology in a directory, with any further source files, and returns its JAR.
func BuildJar(ctx context.Context, dir string, sources ...string) (string, error) {
	home, homeErr := testbed.Home()
	kafka, kafkaErr := kafkatest.Jars()
	classes := filepath.Join(dir, "classes")
	file := filepath.Join(dir, "Words.java")
	if err := errors.Join(homeErr, kafkaErr, os.MkdirAll(classes, 0o700), os.WriteFile(file, source, 0o600)); err != nil {
		return "", err
	}
	javac := exec.CommandContext(ctx, "javac", "-J-XX:TieredStopAtLevel=1", "-proc:none", "-d", classes, "-cp", home+"/lib-worker/*:"+kafka+"/spout/*", file)
	javac.Args = append(javac.Args, sources...)
	if said, err := javac.CombinedOutput(); err != nil {
		return "", fmt.Errorf("compile the word count: %w\n%s", err, said)
	}
	var packed bytes.Buffer
	out := zip.NewWriter(&packed)
	libraries, err := filepath.Glob(kafka + "/spout/*.jar")
	err = errors.Join(err, out.AddFS(os.DirFS(classes)))
	for _, library := range libraries {
		err = errors.Join(err, copyClasses(out, library))
	}
	jar := filepath.Join(dir, "words.jar")
	return jar, errors.Join(err, out.Close(), os.WriteFile(jar, packed.Bytes(), 0o600))
}

// copyClasses leaves out the native libraries for compression, which are large, except for Snappy on Linux.
func copyClasses(out *zip.Writer, library string) error {
	in, err := zip.OpenReader(library)
	if err != nil {
		return err
	}
	for _, entry := range in.File {
		wanted := strings.HasSuffix(entry.Name, ".class") || strings.HasSuffix(entry.Name, ".properties")
		native := strings.HasPrefix(entry.Name, "org/xerial/snappy/native/Linux/") && strings.HasSuffix(entry.Name, ".so")
		wanted = wanted || native
		if wanted && !strings.HasPrefix(entry.Name, "META-INF/") && entry.Name != "module-info.class" {
			err = errors.Join(err, out.Copy(entry))
		}
	}
	return errors.Join(err, in.Close())
}
