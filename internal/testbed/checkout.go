// SPDX-License-Identifier: Apache-2.0

// This file finds what make targets lay out.

package testbed

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// Storm2 is the release for teams on Storm 2. The tests also take Storm's connectors and other modules from it.
const Storm2 = "2.8.3"

// Version is the Storm release that the tests run on and compare gust with.
var Version = cmp.Or(os.Getenv("STORM_VERSION"), "3.2.0") //nolint:gochecknoglobals // one release for a whole run

// Root is the checkout: the nearest parent of the working directory with the go.mod of gust itself.
func Root() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", fmt.Errorf("find the checkout: %w", err)
	}
	for ; ; dir = filepath.Dir(dir) {
		mod, err := os.ReadFile(filepath.Join(dir, "go.mod"))
		if err == nil && bytes.HasPrefix(mod, []byte("module github.com/gust-stream/gust\n")) {
			return dir, nil
		}
		if dir == filepath.Dir(dir) {
			return "", errors.New("find the checkout: no parent directory has gust's go.mod")
		}
	}
}

// Home is the Storm home that workers and clients are started from: $GUST_STORM_HOME, else the one in the checkout.
func Home() (string, error) {
	return Find("GUST_STORM_HOME", filepath.Join("build", "storm-home", Version), "lib-worker", "make storm-home")
}

// Stock is a Storm home with the server side of stock Storm: $GUST_STORM_STOCK, else the one in the checkout.
func Stock() (string, error) {
	return Find("GUST_STORM_STOCK", filepath.Join("build", "storm-stock", Version), "lib", "make storm-stock")
}

// Released is the binary of gust's last release: $GUST_RELEASED, else the one in the checkout.
func Released() (string, error) {
	return Find("GUST_RELEASED", filepath.Join("build", "released", "gust"), "", "make released")
}

// Find gives the absolute path that a variable of the environment names, else the one inside the checkout. what inside it must
// exist; the error says which command makes it.
func Find(env, inside, what, maker string) (string, error) {
	path := os.Getenv(env)
	if path == "" {
		root, err := Root()
		if err != nil {
			return "", err
		}
		path = filepath.Join(root, inside)
	}
	Input(path)
	if _, err := os.Stat(filepath.Join(path, what)); err != nil {
		if env == "" {
			return "", fmt.Errorf("%s is missing (%s makes it): %w", inside, maker, err)
		}
		return "", fmt.Errorf("%s is missing (%s makes it, %s names another): %w", inside, maker, env, err)
	}
	return filepath.Abs(path)
}
