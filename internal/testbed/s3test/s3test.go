// SPDX-License-Identifier: Apache-2.0

// This file starts the server.

package s3test

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/gust-stream/gust/internal/testbed"
)

// Bucket is the name of the bucket that the server has.
const Bucket = "backups"

// Start runs a server until the test ends. It returns the environment with which clients reach it. The test must be [Isolated].
func Start(tb testing.TB) map[string]string {
	tb.Helper()
	must := func(err error) {
		tb.Helper()
		if err != nil {
			tb.Fatal(err)
		}
	}
	home := testbed.Need(tb, func() (string, error) {
		return testbed.Find("GUST_SEAWEEDFS", "build/seaweedfs", "bin/weed", "make s3")
	})
	ports, err := testbed.Ports(8)
	must(err)
	dir, secret := tb.TempDir(), rand.Text()
	users := filepath.Join(dir, "users.json")
	must(os.WriteFile(users, fmt.Appendf(nil,
		`{"identities": [{"name": "test", "credentials": [{"accessKey": "test", "secretKey": %q}], "actions": ["Admin"]}]}`, secret), 0o600))
	argv := []string{
		filepath.Join(home, "bin", "weed"), "server", "-dir=" + dir, "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-s3", "-s3.config=" + users,
		"-master.volumeSizeLimitMB=64", "-volume.max=100", "-master.telemetry=false", "-s3.port.iceberg=0",
		"-filer.localSocket=" + filepath.Join(dir, "filer.sock"), "-s3.localSocket=" + filepath.Join(dir, "s3.sock"),
	}
	for i, part := range []string{"s3", "master", "volume", "filer"} {
		argv = append(argv, fmt.Sprintf("-%s.port=%d", part, ports[2*i]), fmt.Sprintf("-%s.port.grpc=%d", part, ports[2*i+1]))
	}
	server, err := testbed.Start(testbed.Command{Name: "seaweedfs", Log: filepath.Join(dir, "log"), Dir: dir, Env: []string{"HOME=" + dir}, Argv: argv})
	must(err)
	tb.Cleanup(server.Kill)
	env := map[string]string{
		"AWS_ENDPOINT_URL_S3": fmt.Sprintf("http://127.0.0.1:%d", ports[0]), "AWS_ACCESS_KEY_ID": "test", "AWS_SECRET_ACCESS_KEY": secret,
		"AWS_SESSION_TOKEN": "", "AWS_PROFILE": "", "AWS_REGION": "us-east-1", "AWS_CONFIG_FILE": os.DevNull, "AWS_SHARED_CREDENTIALS_FILE": os.DevNull,
	}
	client := s3.New(s3.Options{
		BaseEndpoint: new(env["AWS_ENDPOINT_URL_S3"]), UsePathStyle: true, Region: "us-east-1", Retryer: aws.NopRetryer{},
		Credentials: credentials.NewStaticCredentialsProvider("test", secret, ""),
	})
	ctx, cancel := context.WithTimeout(tb.Context(), 3*time.Minute)
	defer cancel()
	var last error
	err = testbed.Await(ctx, "the S3 server", 200*time.Millisecond, func() (bool, error) {
		_, _ = client.CreateBucket(ctx, &s3.CreateBucketInput{Bucket: new(Bucket)}) // An earlier try may have created it.
		_, last = client.PutObject(ctx, &s3.PutObjectInput{Bucket: new(Bucket), Key: new("ready"), Body: strings.NewReader("x")})
		return last == nil, server.Ended()
	})
	if err != nil {
		tb.Fatalf("%v: %v\n%s", err, last, testbed.Tail(server.Log))
	}
	return env
}
