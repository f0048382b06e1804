// SPDX-License-Identifier: Apache-2.0

// This file is "storm version" in Storm's layout, which scripts read.

package stormcmd

import (
	"archive/zip"
	"cmp"
	"fmt"
	"io"
	"io/fs"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/javacompat"
)

// printStormVersion prints what Storm's class VersionInfo does.
func printStormVersion(out io.Writer, sources config.Sources) error {
	const unknown = "Unknown"
	info := versionInfo(command.Libraries(sources))
	_, err := fmt.Fprintf(out, "Storm %s\nBranch %s\nFrom source with checksum %s\n",
		sources.StormVersion, cmp.Or(info["branch"], unknown), cmp.Or(info["srcChecksum"], unknown))
	return err
}

// versionInfo returns the properties of the home's client JAR, or nil if they cannot be read.
func versionInfo(home string) map[string]string {
	path, err := config.ClientJar(home)
	if err != nil {
		return nil
	}
	jar, err := zip.OpenReader(path)
	if err != nil {
		return nil
	}
	defer jar.Close() //nolint:errcheck // only read
	text, err := fs.ReadFile(jar, "storm-client-version-info.properties")
	if err != nil {
		return nil
	}
	info, _ := javacompat.Properties(string(text)) // Damaged properties are unknown too.
	return info
}
