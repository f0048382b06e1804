// SPDX-License-Identifier: Apache-2.0

// This file parses the options that name artifacts, repositories and a proxy.

package artifacts

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
)

// Request has the options of "storm jar" as they were given.
type Request struct {
	// Artifacts are group:artifact[:extension[:classifier]]:version, separated by commas. Each may be followed by exclusions of the
	// form ^group[:artifact].
	Artifacts string
	// Repositories are name^url, separated by commas. They are used in addition to Maven Central.
	Repositories string
	// LocalRepository is the directory that downloads are kept in; "" is Maven's default.
	LocalRepository string

	ProxyURL, ProxyUsername, ProxyPassword string
}

// Artifact is a resolved file.
type Artifact struct {
	// Coordinates are group:artifact:extension[:classifier]:version. Storm derives the key of the blob from them.
	Coordinates string
	Path        string
}

type dependency struct {
	group, artifact, extension, classifier, version string
	exclusions                                      [][]string
}

type repository struct{ id, url string }

// plan is a request that has been checked.
type plan struct {
	Request

	dependencies []dependency
	repositories []repository
	proxy        *url.URL
}

func (r Request) parse() (plan, error) {
	p := plan{Request: r}
	for _, text := range entries(r.Artifacts) {
		d, err := parseDependency(text)
		if err != nil {
			return p, err
		}
		p.dependencies = append(p.dependencies, d)
	}
	for i, text := range entries(r.Repositories) {
		id, address, _ := strings.Cut(text, "^")
		if parsed, err := url.Parse(address); id == "" || err != nil || parsed.Scheme == "" {
			return p, fmt.Errorf("--artifactRepositories takes NAME^URL, which entry %d is not", i+1) // a URL may contain a password
		}
		p.repositories = append(p.repositories, repository{id, address})
	}
	if r.ProxyURL == "" {
		if r.ProxyUsername != "" || r.ProxyPassword != "" {
			return p, errors.New("--proxyUsername and --proxyPassword need --proxyUrl")
		}
		return p, nil
	}
	proxy, err := url.Parse(r.ProxyURL)
	if err != nil || proxy.Hostname() == "" || proxy.User != nil || proxy.Scheme != "http" && proxy.Scheme != "https" {
		return p, errors.New("--proxyUrl takes http://HOST:PORT or https://HOST:PORT; a login goes into --proxyUsername and --proxyPassword")
	}
	p.proxy = proxy
	return p, nil
}

// entries splits a list at commas. Scripts often spread such a list over several lines.
func entries(list string) []string {
	var found []string
	for entry := range strings.SplitSeq(list, ",") {
		if entry = strings.TrimSpace(entry); entry != "" {
			found = append(found, entry)
		}
	}
	return found
}

func parseDependency(text string) (dependency, error) {
	sections := strings.Split(text, "^")
	parts := strings.Split(sections[0], ":")
	last := len(parts) - 1
	if last < 2 || last > 4 || parts[0] == "" || parts[1] == "" || parts[last] == "" || strings.ContainsAny(text, " \t\n") {
		return dependency{}, fmt.Errorf("--artifacts takes GROUP:ARTIFACT[:EXTENSION[:CLASSIFIER]]:VERSION[^GROUP[:ARTIFACT]...], not %q", text)
	}
	optional := slices.Concat(parts[2:last], []string{"", ""})
	d := dependency{group: parts[0], artifact: parts[1], extension: cmp.Or(optional[0], "jar"), classifier: optional[1], version: parts[last]}
	for _, exclusion := range sections[1:] {
		if exclusion != "" {
			d.exclusions = append(d.exclusions, append(strings.Split(exclusion, ":"), "*"))
		}
	}
	return d, nil
}
