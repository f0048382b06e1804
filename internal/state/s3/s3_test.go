// SPDX-License-Identifier: Apache-2.0

// This file tests what needs no real server. internal/state/backup has the tests with one.

package s3

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// TestSignature uses the example of a GET in Amazon's description of Signature Version 4. It sends nothing.
func TestSignature(t *testing.T) {
	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "https://examplebucket.s3.amazonaws.com/test.txt", nil)
	r.Header.Set("Range", "bytes=0-9")
	c := credentials{id: "AKIAIOSFODNN7EXAMPLE", secret: "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"}
	c.sign(r, nil, "us-east-1", time.Date(2013, 5, 24, 0, 0, 0, 0, time.UTC))
	if got := r.Header.Get("Authorization"); !strings.HasSuffix(got, "Signature=f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41") {
		t.Error(got)
	}
}

// TestSettings only opens buckets, which contacts nobody.
func TestSettings(t *testing.T) {
	home := t.TempDir()
	_ = os.Mkdir(filepath.Join(home, ".aws"), 0o700) // the writes fail otherwise
	for name, text := range map[string]string{
		"credentials": "\ufeff[default]\r\n# aws_access_key_id = old\r\naws_access_key_id=a\r\nAWS_SECRET_ACCESS_KEY = b==\r\n[ own ]\n  aws_access_key_id = c\n  aws_secret_access_key = d",
		"config":      "[default]\nregion = eu-west-1\n[profile own]\nservices = mine\n[services mine]\ns3 =\n  endpoint_url = http://127.0.0.1:9/x/\n[profile role]\nrole_arn = r",
	} {
		if err := os.WriteFile(filepath.Join(home, ".aws", name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for variables, want := range map[string]string{
		"":                "{a b== } https://bucket.s3.eu-west-1.amazonaws.com",
		"AWS_PROFILE=own": "{c d } http://127.0.0.1:9/x/bucket",
		"AWS_ACCESS_KEY_ID=e AWS_SECRET_ACCESS_KEY=f AWS_SESSION_TOKEN=g AWS_ENDPOINT_URL=http://127.0.0.1:8": "{e f g} http://127.0.0.1:8/bucket",
		"AWS_ACCESS_KEY_ID=e":                   "there are no credentials",
		"HOME=":                                 "there are no credentials",
		"AWS_PROFILE=typo":                      "no such profile",
		"AWS_PROFILE=role":                      "assumes a role",
		"AWS_ENDPOINT_URL=http://u:p@127.0.0.1": "the S3 endpoint needs the form",
	} {
		env := map[string]string{"HOME": home}
		for setting := range strings.FieldsSeq(variables) {
			name, value, _ := strings.Cut(setting, "=")
			env[name] = value
		}
		b, err := Open("s3://bucket/prefix", "", func(name string) string { return env[name] })
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(b.credentials, " ", b.root.String())
		}
		if !strings.Contains(got, want) {
			t.Errorf("with %q: got %s", variables, got)
		}
	}
}

func TestFailuresOfTheServer(t *testing.T) {
	var requests atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch n := requests.Add(1); {
		case strings.HasSuffix(r.URL.Path, "/moved"):
			http.Redirect(w, r, "/bucket/elsewhere", http.StatusTemporaryRedirect)
		case strings.HasSuffix(r.URL.Path, "/denied"):
			http.Error(w, "<Error><Code>InvalidToken</Code><Message>bad "+r.Header.Get("X-Amz-Security-Token")+"</Message></Error>", http.StatusForbidden)
		case n < tries:
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	defer server.Close()
	env := map[string]string{"AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "secret", "AWS_SESSION_TOKEN": "hush"}
	b, err := Open("s3://bucket", server.URL, func(name string) string { return env[name] })
	if err != nil {
		t.Fatal(err)
	}
	b.pause = time.Microsecond
	for i, c := range []struct{ name, want string }{{"flaky", "<nil>"}, {"moved", "307"}, {"denied", "InvalidToken (HTTP status 403): bad [session token]"}} {
		if err := b.Put(t.Context(), c.name, []byte("data")); !strings.Contains(fmt.Sprint(err), c.want) || int(requests.Load()) != tries+i {
			t.Errorf("%s: after %d requests, got %v", c.name, requests.Load(), err)
		}
	}
}
