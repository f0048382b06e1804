// SPDX-License-Identifier: Apache-2.0

// This file finds the credentials, the region and the endpoint as AWS's own tools do.

package s3

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"
	"time"

	"github.com/gust-stream/gust/internal/disk/regularfile"
)

const (
	defaultRegion = "us-east-1"
	// maxSettings limits the size of a file with settings or certificates.
	maxSettings = 16 << 20
)

type credentials struct{ id, secret, token string }

// Open returns the Bucket for a location of the form s3://BUCKET/PREFIX. endpoint, if not "", overrides the configured URL of the server.
func Open(location, endpoint string, getenv func(string) string) (*Bucket, error) {
	bucket, prefix, _ := strings.Cut(strings.TrimPrefix(location, "s3://"), "/")
	if bucket == "" || escape(bucket) != bucket {
		return nil, errors.New("the location needs the form s3://BUCKET/PREFIX, with a valid name of a bucket")
	}
	name := cmp.Or(getenv("AWS_PROFILE"), "default")
	profile, err := readProfile(name, getenv)
	if err != nil {
		return nil, err
	}
	b := &Bucket{
		location: location, region: cmp.Or(getenv("AWS_REGION"), getenv("AWS_DEFAULT_REGION"), profile["region"], defaultRegion),
		credentials: credentials{getenv("AWS_ACCESS_KEY_ID"), getenv("AWS_SECRET_ACCESS_KEY"), getenv("AWS_SESSION_TOKEN")}, pause: retryPause,
	}
	if prefix = strings.Trim(prefix, "/"); prefix != "" {
		b.prefix = prefix + "/"
	}
	if b.id == "" && b.secret == "" {
		if profile["role_arn"] != "" {
			return nil, fmt.Errorf("the AWS profile %q assumes a role, which gust cannot do; use aws configure export-credentials --format env", name)
		}
		b.credentials = credentials{profile["aws_access_key_id"], profile["aws_secret_access_key"], profile["aws_session_token"]}
	}
	if b.id == "" || b.secret == "" {
		return nil, fmt.Errorf("there are no credentials for S3: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or put both into the profile %q "+
			"in ~/.aws/credentials", name)
	}
	endpoint = cmp.Or(endpoint, getenv("AWS_ENDPOINT_URL_S3"), getenv("AWS_ENDPOINT_URL"), profile["s3.endpoint_url"], profile["endpoint_url"])
	if b.root, err = rootOf(endpoint, bucket, b.region); err != nil {
		return nil, err
	}
	b.client, err = newClient(cmp.Or(getenv("AWS_CA_BUNDLE"), profile["ca_bundle"]))
	return b, err
}

// rootOf returns the URL of a bucket, without a final slash.
func rootOf(endpoint, bucket, region string) (url.URL, error) {
	if escape(region) != region {
		return url.URL{}, fmt.Errorf("%q is not the name of a region", region)
	}
	switch host := "s3." + region + ".amazonaws.com"; {
	case endpoint == "" && strings.Contains(bucket, "."): // AWS's certificate would not match such a host
		return url.URL{Scheme: "https", Host: host, Path: "/" + bucket}, nil
	case endpoint == "":
		return url.URL{Scheme: "https", Host: bucket + "." + host}, nil
	}
	u, err := url.Parse(endpoint)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.User != nil || u.RawQuery != "" {
		return url.URL{}, errors.New("the S3 endpoint needs the form https://HOST[:PORT] or http://HOST[:PORT]") // its text may hold a password
	}
	return url.URL{Scheme: u.Scheme, Host: u.Host, Path: strings.TrimSuffix(u.Path, "/") + "/" + bucket}, nil
}

func newClient(caBundle string) (*http.Client, error) {
	transport := &http.Transport{
		Proxy: http.ProxyFromEnvironment, MaxIdleConnsPerHost: 8, IdleConnTimeout: 10 * time.Second, DisableCompression: true,
		TLSHandshakeTimeout: 30 * time.Second, ResponseHeaderTimeout: 2 * time.Minute,
	}
	if caBundle != "" {
		text, err := regularfile.ReadAtMost(caBundle, maxSettings)
		if err != nil {
			return nil, fmt.Errorf("read the CA bundle for S3: %w", err)
		}
		transport.TLSClientConfig = &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS12}
		if !transport.TLSClientConfig.RootCAs.AppendCertsFromPEM(text) {
			return nil, fmt.Errorf("the CA bundle %s has no certificate", caBundle)
		}
	}
	stay := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse } // data goes only to the configured server
	return &http.Client{Transport: transport, CheckRedirect: stay}, nil
}

// readProfile returns a profile's settings from the configuration file and the credentials file. The latter takes precedence.
func readProfile(name string, getenv func(string) string) (map[string]string, error) {
	read := func(variable, file string) (map[string]map[string]string, error) {
		path := getenv(variable)
		if home := getenv("HOME"); path == "" && home != "" {
			path = filepath.Join(home, ".aws", file)
		}
		if path == "" || path == "/dev/null" {
			return map[string]map[string]string{}, nil
		}
		text, err := regularfile.ReadAtMost(path, maxSettings)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("read the settings for S3: %w", err)
		}
		return parseINI(string(text)), nil
	}
	config, err := read("AWS_CONFIG_FILE", "config")
	if err != nil {
		return nil, err
	}
	secrets, err := read("AWS_SHARED_CREDENTIALS_FILE", "credentials")
	if err != nil {
		return nil, err
	}
	sections := []map[string]string{config["profile "+name], secrets[name]}
	if name == "default" {
		sections = append([]map[string]string{config[name]}, sections...)
	} else if sections[0] == nil && sections[1] == nil {
		return nil, fmt.Errorf("AWS_PROFILE is %q, but AWS's files have no such profile", name)
	}
	profile := map[string]string{}
	for _, section := range sections {
		maps.Copy(profile, section)
	}
	if endpoint := config["services "+profile["services"]]["s3.endpoint_url"]; endpoint != "" {
		profile["s3.endpoint_url"] = endpoint
	}
	return profile, nil
}

// parseINI returns the settings of each section. An indented key below one without a value is named by both, as in "s3.endpoint_url".
func parseINI(text string) map[string]map[string]string {
	sections := map[string]map[string]string{}
	section, parent := map[string]string{}, ""
	for raw := range strings.Lines(strings.TrimPrefix(text, "\ufeff")) {
		line := strings.TrimSpace(raw)
		key, value, isSetting := strings.Cut(line, "=")
		key, value = strings.ToLower(strings.TrimSpace(key)), strings.TrimSpace(value)
		switch {
		case strings.HasPrefix(line, "["):
			name, _, _ := strings.Cut(line[1:], "]")
			if name = strings.Join(strings.Fields(name), " "); sections[name] == nil {
				sections[name] = map[string]string{}
			}
			section, parent = sections[name], ""
		case !isSetting || line[0] == '#' || line[0] == ';':
		case parent != "" && (raw[0] == ' ' || raw[0] == '\t'):
			section[parent+"."+key] = value
		case value == "":
			parent = key
		default:
			section[key], parent = value, ""
		}
	}
	return sections
}
