// SPDX-License-Identifier: Apache-2.0

// This file creates the client from AWS's settings.

package s3

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/smithy-go/logging"

	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/internal/format/textfile"
)

const (
	defaultRegion = "us-east-1"
	// tries is how often a request is made if the connection or the server fails.
	tries = 5
	// requestTimeout limits one try.
	requestTimeout = 15 * time.Minute
	// maxSettings limits the size of a file with settings.
	maxSettings = 16 << 20
)

var bucketName = regexp.MustCompile(`^[\w.~-]+$`)

// Options are the settings beside AWS's own environment variables and files.
type Options struct {
	// Endpoint overrides the configured URL of the server.
	Endpoint string
	// Encryption is the server-side encryption of new files, and KMSKey its key. Without them, the bucket's default applies.
	Encryption, KMSKey string
}

// Open returns the Bucket for a location of the form s3://BUCKET/PREFIX. It obtains the credentials, but does not contact the server.
func Open(ctx context.Context, location string, o Options) (*Bucket, error) {
	name, prefix, _ := strings.Cut(strings.TrimPrefix(location, "s3://"), "/")
	switch {
	case !bucketName.MatchString(name):
		return nil, errors.New("the location needs the form s3://BUCKET/PREFIX, with a valid name of a bucket")
	case !slices.Contains([]string{"", "AES256", "aws:kms", "aws:kms:dsse"}, o.Encryption):
		return nil, fmt.Errorf("the encryption %q is none of AES256, aws:kms and aws:kms:dsse", o.Encryption)
	case o.KMSKey != "" && !strings.HasPrefix(o.Encryption, "aws:kms"):
		return nil, errors.New("a KMS key needs the encryption aws:kms or aws:kms:dsse")
	}
	cfg, err := loadSettings(ctx)
	if err != nil {
		return nil, fmt.Errorf("read the settings for S3: %w", err)
	}
	b := &Bucket{location: location, name: name, options: o, client: s3.NewFromConfig(cfg, o.apply)}
	if prefix = strings.Trim(prefix, "/"); prefix != "" {
		b.prefix = prefix + "/"
	}
	if endpoint := b.client.Options().BaseEndpoint; endpoint != nil {
		if u, err := url.Parse(*endpoint); err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.User != nil || u.RawQuery != "" {
			return nil, errors.New("the S3 endpoint needs the form https://HOST[:PORT] or http://HOST[:PORT]") // its text may hold a password
		}
	}
	if (os.Getenv("AWS_ACCESS_KEY_ID") == "") != (os.Getenv("AWS_SECRET_ACCESS_KEY") == "") { // The SDK would silently use another identity.
		err = errors.New("only one of the two variables is set")
	} else {
		_, err = cfg.Credentials.Retrieve(ctx)
	}
	if err != nil {
		return nil, fmt.Errorf("there are no credentials for S3; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE: %w", err)
	}
	return b, nil
}

func (o Options) apply(client *s3.Options) {
	client.BaseEndpoint = cmp.Or(optional(o.Endpoint), client.BaseEndpoint)
	client.UsePathStyle = client.BaseEndpoint != nil
	client.RetryMaxAttempts = cmp.Or(client.RetryMaxAttempts, tries)
	// Many compatible servers lack the SDK's newer checksums. Put sends Content-MD5, and the files have checksums of their own.
	client.RequestChecksumCalculation = aws.RequestChecksumCalculationWhenRequired
	client.ResponseChecksumValidation = aws.ResponseChecksumValidationWhenRequired
	if configured, ok := client.HTTPClient.(*awshttp.BuildableClient); ok {
		transport := configured.GetTransport()
		transport.ResponseHeaderTimeout = 2 * time.Minute
		stay := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse } // Data goes only to the configured server.
		client.HTTPClient = &http.Client{Transport: transport, Timeout: requestTimeout, CheckRedirect: stay}
	}
}

// loadSettings passes AWS's files to the SDK through pipes. It takes only paths, and would misread a byte order mark or UTF-16.
func loadSettings(ctx context.Context) (aws.Config, error) {
	paths := []string{
		cmp.Or(os.Getenv("AWS_CONFIG_FILE"), config.DefaultSharedConfigFilename()),
		cmp.Or(os.Getenv("AWS_SHARED_CREDENTIALS_FILE"), config.DefaultSharedCredentialsFilename()),
	}
	for i, path := range paths {
		data, err := regularfile.ReadAtMost(path, maxSettings)
		if err != nil && path != os.DevNull && !errors.Is(err, fs.ErrNotExist) {
			return aws.Config{}, err
		}
		text := textfile.UTF8(data)
		if slices.Equal(text, data) {
			continue
		}
		r, w, err := os.Pipe()
		if err != nil {
			return aws.Config{}, err
		}
		defer func() { _ = r.Close() }() // This also ends the writer.
		go func() {
			_, _ = w.Write(text) // It fails only if the SDK has stopped reading.
			_ = w.Close()
		}()
		paths[i] = fmt.Sprint("/dev/fd/", r.Fd())
	}
	return config.LoadDefaultConfig(ctx, config.WithSharedConfigFiles(paths[:1:1]), config.WithSharedCredentialsFiles(paths[1:]),
		config.WithDefaultRegion(defaultRegion), config.WithLogger(logging.Nop{}))
}

func optional(text string) *string {
	if text == "" {
		return nil
	}
	return &text
}
