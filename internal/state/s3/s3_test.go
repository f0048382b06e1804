// SPDX-License-Identifier: Apache-2.0

// This file tests against mocks. internal/state/backup has the tests with a real server.

package s3

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/gust-stream/gust/internal/testbed/s3test"
)

func serve(t *testing.T, handler http.HandlerFunc) string {
	t.Helper()
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return server.URL
}

func openMock(t *testing.T, o Options, handler http.HandlerFunc) *Bucket {
	t.Helper()
	t.Setenv("AWS_ACCESS_KEY_ID", "id")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	t.Setenv("AWS_SESSION_TOKEN", "hush")
	o.Endpoint = serve(t, handler)
	b, err := Open(t.Context(), "s3://bucket", o)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestSettings(t *testing.T) {
	if !s3test.Isolated(t) {
		return
	}
	t.Setenv("AWS_ENDPOINT_URL_STS", serve(t, func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `<AssumeRoleResponse><AssumeRoleResult><Credentials><AccessKeyId>%s</AccessKeyId><SecretAccessKey>s</SecretAccessKey>
			<SessionToken>t</SessionToken><Expiration>2999-01-01T00:00:00Z</Expiration></Credentials></AssumeRoleResult></AssumeRoleResponse>`, r.FormValue("RoleArn"))
	}))
	t.Setenv("HOME", t.TempDir())
	t.Setenv("AWS_CONFIG_FILE", "")
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", "")
	dir := filepath.Join(os.Getenv("HOME"), ".aws")
	for name, text := range map[string]string{
		"credentials": "\ufeff[default]\r\n# aws_access_key_id = old\r\naws_access_key_id=a\r\nAWS_SECRET_ACCESS_KEY = b==\r\n[ own ]\n  aws_access_key_id = c\n  aws_secret_access_key = d",
		"config": "[default]\nregion = eu-west-1\n[profile own]\nservices = mine\n[services mine]\ns3 =\n  endpoint_url = http://127.0.0.1:9/x/\n" +
			"[profile role]\nrole_arn = r\nsource_profile = default",
	} {
		if err := errors.Join(os.MkdirAll(dir, 0o700), os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	for variables, want := range map[string]string{
		"":                      "{a b== } https://bucket.s3.eu-west-1.amazonaws.com/",
		"AWS_REGION=cn-north-1": "https://bucket.s3.cn-north-1.amazonaws.com.cn/",
		"AWS_PROFILE=own":       "{c d } http://127.0.0.1:9/x/bucket",
		"AWS_ACCESS_KEY_ID=e AWS_SECRET_ACCESS_KEY=f AWS_SESSION_TOKEN=g AWS_ENDPOINT_URL=http://127.0.0.1:8": "{e f g} http://127.0.0.1:8/bucket",
		"AWS_ACCESS_KEY_ID=e":                   "there are no credentials",
		"HOME=/nonexistent":                     "there are no credentials",
		"AWS_PROFILE=typo":                      "profile, typo",
		"AWS_PROFILE=role":                      "{r s t}",
		"AWS_ENDPOINT_URL=http://u:p@127.0.0.1": "the S3 endpoint needs the form",
	} {
		t.Run(variables, func(t *testing.T) {
			for setting := range strings.FieldsSeq(variables) {
				name, value, _ := strings.Cut(setting, "=")
				t.Setenv(name, value)
			}
			b, err := Open(t.Context(), "s3://bucket/prefix", Options{})
			got := fmt.Sprint(err)
			if err == nil {
				c, _ := b.client.Options().Credentials.Retrieve(t.Context())
				unsent, err := s3.NewPresignClient(b.client).PresignGetObject(t.Context(), &s3.GetObjectInput{Bucket: &b.name, Key: new("k")})
				if err != nil {
					t.Fatal(err)
				}
				got = fmt.Sprintf("{%s %s %s} %s", c.AccessKeyID, c.SecretAccessKey, c.SessionToken, unsent.URL)
			}
			if !strings.Contains(got, want) {
				t.Errorf("got %s", got)
			}
		})
	}
}

func TestFailuresOfTheServer(t *testing.T) {
	if !s3test.Isolated(t) {
		return
	}
	var requests atomic.Int32
	b := openMock(t, Options{}, func(w http.ResponseWriter, r *http.Request) {
		switch n := requests.Add(1); {
		case strings.HasSuffix(r.URL.Path, "/moved"):
			http.Redirect(w, r, "/bucket/elsewhere", http.StatusTemporaryRedirect)
		case strings.HasSuffix(r.URL.Path, "/denied"):
			http.Error(w, "<Error><Code>AccessDenied</Code><Message>bad "+r.Header.Get("X-Amz-Security-Token")+"</Message></Error>", http.StatusForbidden)
		case n < tries:
			w.WriteHeader(http.StatusServiceUnavailable)
		default:
			fmt.Fprint(w, "<html></html>")
		}
	})
	b.client = s3.New(b.client.Options(), func(o *s3.Options) { o.Retryer = retry.AddWithMaxBackoffDelay(o.Retryer, time.Microsecond) })
	for i, c := range []struct{ name, want string }{{"flaky", "<nil>"}, {"moved", "307"}, {"denied", "AccessDenied (HTTP status 403): bad [session token]"}} {
		if err := b.Put(t.Context(), c.name, []byte("data")); !strings.Contains(fmt.Sprint(err), c.want) || int(requests.Load()) != tries+i {
			t.Errorf("%s: after %d requests, got %v", c.name, requests.Load(), err)
		}
	}
	if _, err := b.List(t.Context()); err == nil {
		t.Error("a web page was taken for an empty bucket")
	}
}

func TestChecksumAndEncryption(t *testing.T) {
	if !s3test.Isolated(t) {
		return
	}
	b := openMock(t, Options{Encryption: "aws:kms", KMSKey: "key"}, func(_ http.ResponseWriter, r *http.Request) {
		const sse = "X-Amz-Server-Side-Encryption"
		if h := r.Header; h.Get("Content-MD5") != "kAFQmDzST7DWlj99KOF/cg==" || h.Get(sse) != "aws:kms" || h.Get(sse+"-Aws-Kms-Key-Id") != "key" {
			t.Errorf("headers: %v", h)
		}
	})
	if err := b.Put(t.Context(), "file", []byte("abc")); err != nil {
		t.Error(err)
	}
}

func TestArchivedFiles(t *testing.T) {
	if !s3test.Isolated(t) {
		return
	}
	files := map[string]struct {
		class, restore, tier string
		archived             bool
	}{
		"hot": {class: "STANDARD"}, "instant": {class: "GLACIER_IR"}, "tiered": {class: "INTELLIGENT_TIERING"},
		"restored": {"GLACIER", `ongoing-request="false"`, "", false}, "restoring": {"GLACIER", `ongoing-request="true"`, "", true},
		"deep": {"DEEP_ARCHIVE", "", "", true}, "cold": {"INTELLIGENT_TIERING", "", "ARCHIVE_ACCESS", true},
	}
	b := openMock(t, Options{}, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("X-Amz-Restore", files[filepath.Base(r.URL.Path)].restore)
		w.Header().Set("X-Amz-Archive-Status", files[filepath.Base(r.URL.Path)].tier)
		fmt.Fprint(w, "<ListBucketResult><IsTruncated>false</IsTruncated>")
		for name, f := range files {
			fmt.Fprintf(w, "<Contents><Key>%s</Key><StorageClass>%s</StorageClass></Contents>", name, f.class)
		}
		fmt.Fprint(w, "</ListBucketResult>")
	})
	_, err := b.List(t.Context())
	for name, f := range files {
		if err != nil || b.Archived(name) != f.archived {
			t.Errorf("%s is archived: %t, %v", name, b.Archived(name), err)
		}
	}
}
