// SPDX-License-Identifier: Apache-2.0

// This file compiles and packs the JARs.

package main

import (
	"archive/zip"
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/runtimes/stormhome"
)

// referenceJava is the release whose compiler makes the committed bytes.
const referenceJava = 25

// projects maps each JAR to the directory of its Maven project.
func projects() map[string]string {
	return map[string]string{
		"internal/runtimes/jars/gust-state.jar": "java", "internal/runtimes/jars/gust-demo.jar": "internal/runtimes/jars/demo",
		"internal/runtimes/jars/gust-plugins.jar": "internal/runtimes/jars/plugins",
		"internal/runtimes/jars/gust-masking.jar": "internal/runtimes/jars/masking",
	}
}

func main() {
	if err := run(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, "jars:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context) error {
	java, err := stormhome.FindJava(ctx, config.TableVersion)
	if err != nil {
		return err
	}
	for jar, project := range projects() {
		sum, err := sourceHash(project)
		if err != nil {
			return err
		}
		// CI also builds the JARs whose sources are unchanged, to prove that their bytes come from those sources.
		if (java.Major != referenceJava || os.Getenv("CI") == "") && recordedHash(jar) == sum {
			continue
		}
		if err := build(ctx, jar, project, sum); err != nil {
			return fmt.Errorf("build %s: %w", jar, err)
		}
	}
	return nil
}

// eachFile calls do for the files below a directory, in lexical order.
func eachFile(dir string, do func(name string, data []byte) error) error {
	return fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			return err
		}
		return do(name, data)
	})
}

// sourceHash covers a project's pom.xml, Java files and resources.
func sourceHash(project string) (string, error) {
	all, err := os.ReadFile(filepath.Join(project, "pom.xml"))
	if err != nil {
		return "", err
	}
	err = eachFile(filepath.Join(project, "src", "main"), func(name string, data []byte) error {
		if strings.HasSuffix(name, ".java") || strings.HasPrefix(name, "resources/") {
			all = fmt.Appendf(all, "%s %d\n%s", name, len(data), data)
		}
		return nil
	})
	return fmt.Sprintf("sources sha256:%x", sha256.Sum256(all)), err
}

// recordedHash is the comment of a JAR, or "" if it cannot be read.
func recordedHash(jar string) string {
	reader, err := zip.OpenReader(jar)
	if err != nil {
		return ""
	}
	defer reader.Close() //nolint:errcheck // only read from
	return reader.Comment
}

// build compiles a copy of the project, so that no class of an earlier build gets into the JAR.
func build(ctx context.Context, jar, project, sum string) error {
	work, err := os.MkdirTemp("", "gust-jars-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work) //nolint:errcheck // a temporary directory
	pom, err := os.ReadFile(filepath.Join(project, "pom.xml"))
	if err != nil {
		return err
	}
	if err := errors.Join(os.WriteFile(filepath.Join(work, "pom.xml"), pom, 0o600),
		os.CopyFS(filepath.Join(work, "src"), os.DirFS(filepath.Join(project, "src")))); err != nil {
		return err
	}
	if said, err := exec.CommandContext(ctx, "mvn", "-B", "-q", "-f", filepath.Join(work, "pom.xml"), "compile").CombinedOutput(); err != nil {
		return fmt.Errorf("mvn: %w\n%s", err, said)
	}
	packed, err := pack(filepath.Join(work, "target", "classes"), sum)
	if err != nil {
		return err
	}
	return os.WriteFile(jar, packed, 0o644)
}

func pack(classes, comment string) ([]byte, error) {
	var jar bytes.Buffer
	out := zip.NewWriter(&jar)
	add := func(name string, data []byte) error {
		const firstOfFebruary1980 = 2<<5 | 1
		size := uint64(len(data))
		// Raw, because Java's streams cannot read an uncompressed entry whose size follows its data.
		entry, err := out.CreateRaw(&zip.FileHeader{
			Name: name, ReaderVersion: 10, CreatorVersion: 10, ModifiedDate: firstOfFebruary1980, //nolint:staticcheck // CreateRaw ignores Modified
			CRC32: crc32.ChecksumIEEE(data), CompressedSize64: size, UncompressedSize64: size,
		})
		if err == nil {
			_, err = entry.Write(data)
		}
		return err
	}
	err := errors.Join(add("META-INF/MANIFEST.MF", []byte("Manifest-Version: 1.0\r\n\r\n")), eachFile(classes, add), out.SetComment(comment), out.Close())
	return jar.Bytes(), err
}
