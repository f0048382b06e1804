// SPDX-License-Identifier: Apache-2.0

// This file chooses the resolver, and runs the one of a Storm distribution.

package artifacts

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"

	"github.com/gust-stream/gust/internal/runtimes/stormhome"
)

// Resolver says which programs can resolve artifacts.
type Resolver struct {
	StormHome string
	// Java is the command that starts a JVM.
	Java string
	// Progress gets what the resolver reports while it works.
	Progress io.Writer
}

// Resolve downloads the requested artifacts and their compile and runtime dependencies, and returns them in class path order.
func (r Resolver) Resolve(ctx context.Context, request Request) ([]Artifact, error) {
	p, err := request.parse()
	if err != nil || len(p.dependencies) == 0 {
		return nil, err
	}
	if p.LocalRepository != "" {
		if p.LocalRepository, err = filepath.Abs(p.LocalRepository); err != nil {
			return nil, err
		}
	}
	fmt.Fprintln(r.Progress, "Resolving dependencies on demand:", p.Artifacts)
	resolve := r.withMaven
	if len(stormhome.Jars(r.toolsDir())) > 0 {
		resolve = r.withStorm
	}
	found, err := resolve(ctx, p)
	if err != nil {
		return nil, fmt.Errorf("resolve --artifacts: %w", err)
	}
	return found, nil
}

func (r Resolver) toolsDir() string { return filepath.Join(r.StormHome, "lib-tools", "submit-tools") }

func (r Resolver) withStorm(ctx context.Context, p plan) ([]Artifact, error) {
	args := []string{"-cp", filepath.Join(r.toolsDir(), "*"), "org.apache.storm.submit.command.DependencyResolverMain"}
	for _, option := range [][2]string{
		{"--artifacts", p.Artifacts},
		{"--artifactRepositories", p.Repositories},
		{"--mavenLocalRepositoryDirectory", p.LocalRepository},
		{"--proxyUrl", p.ProxyURL},
		{"--proxyUsername", p.ProxyUsername},
		{"--proxyPassword", p.ProxyPassword},
	} {
		if option[1] != "" {
			args = append(args, option[:]...)
		}
	}
	cmd := exec.CommandContext(ctx, r.Java, args...)
	cmd.Stderr = r.Progress
	out, err := cmd.Output()
	if err != nil {
		//nolint:errorlint // a wrapped exit error would become the exit status of the command, without this message
		return nil, fmt.Errorf("the resolver in %s failed: %v", r.toolsDir(), err)
	}
	return decodeInOrder(out)
}

// decodeInOrder reads a JSON object from coordinates to paths. The order of its members is that of the class path.
func decodeInOrder(object []byte) ([]Artifact, error) {
	var paths map[string]string
	if err := json.Unmarshal(object, &paths); err != nil {
		return nil, fmt.Errorf("the resolver printed %.200q: %w", object, err)
	}
	var found []Artifact
	for decoder := json.NewDecoder(bytes.NewReader(object)); len(paths) > 0; {
		token, err := decoder.Token()
		if err != nil {
			return nil, err
		}
		key, _ := token.(string)
		if path, ok := paths[key]; ok {
			found = append(found, Artifact{Coordinates: key, Path: path})
			delete(paths, key)
		}
	}
	return found, nil
}
