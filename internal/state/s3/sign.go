// SPDX-License-Identifier: Apache-2.0

// This file signs a request with AWS's Signature Version 4.

package s3

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
)

// sign adds the signature over the host, all headers and the body. The path and the query must be in their canonical form.
func (c credentials) sign(r *http.Request, body []byte, region string, now time.Time) {
	stamp, payload := now.UTC().Format("20060102T150405Z"), digest(body)
	r.Header.Set("X-Amz-Date", stamp)
	r.Header.Set("X-Amz-Content-Sha256", payload)
	if c.token != "" {
		r.Header.Set("X-Amz-Security-Token", c.token)
	}
	headers := map[string]string{"host": r.URL.Host}
	for name := range r.Header {
		headers[strings.ToLower(name)] = r.Header.Get(name)
	}
	names := slices.Sorted(maps.Keys(headers))
	canonical := fmt.Appendf(nil, "%s\n%s\n%s\n", r.Method, r.URL.EscapedPath(), r.URL.RawQuery)
	for _, name := range names {
		canonical = fmt.Appendf(canonical, "%s:%s\n", name, headers[name])
	}
	signed, scope := strings.Join(names, ";"), []string{stamp[:8], region, "s3", "aws4_request"}
	canonical = fmt.Appendf(canonical, "\n%s\n%s", signed, payload)
	key := []byte("AWS4" + c.secret)
	for _, text := range slices.Concat(scope, []string{"AWS4-HMAC-SHA256\n" + stamp + "\n" + strings.Join(scope, "/") + "\n" + digest(canonical)}) {
		mac := hmac.New(sha256.New, key)
		mac.Write([]byte(text))
		key = mac.Sum(nil)
	}
	r.Header.Set("Authorization", fmt.Sprintf("AWS4-HMAC-SHA256 Credential=%s/%s, SignedHeaders=%s, Signature=%x", c.id, strings.Join(scope, "/"), signed, key))
}

func digest(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}

// escape encodes every byte but letters, digits and "-._~".
func escape(text string) string { return strings.ReplaceAll(url.QueryEscape(text), "+", "%20") }
