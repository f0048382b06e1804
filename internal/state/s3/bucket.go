// SPDX-License-Identifier: Apache-2.0

// This file makes the requests.

package s3

import (
	"bytes"
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/gust-stream/gust/internal/sys/backoff"
	"github.com/gust-stream/gust/internal/sys/clock"
)

const (
	// tries is how often a request is made if the connection or the server fails. The pause in between grows from retryPause.
	tries      = 5
	retryPause = 500 * time.Millisecond
	// requestTimeout limits one try.
	requestTimeout = 15 * time.Minute
	// maxListing and maxRefusal limit the XML of an answer.
	maxListing = 16 << 20
	maxRefusal = 64 << 10
)

// Bucket is the files below one prefix of a bucket. It is safe for concurrent use.
type Bucket struct {
	credentials
	location, prefix, region string
	root                     url.URL
	client                   *http.Client
	pause                    time.Duration
}

// String returns the location.
func (b *Bucket) String() string { return b.location }

// Put stores a file.
func (b *Bucket) Put(ctx context.Context, name string, data []byte) error {
	return b.do(ctx, request{method: http.MethodPut, name: name, body: data})
}

// Delete removes a file, and succeeds if there is none.
func (b *Bucket) Delete(ctx context.Context, name string) error {
	if err := b.do(ctx, request{method: http.MethodDelete, name: name}); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// ReadAt fills dst with the bytes of a file from offset on. The error of a missing file is fs.ErrNotExist, and that of a short one
// io.ErrUnexpectedEOF.
func (b *Bucket) ReadAt(ctx context.Context, name string, dst []byte, offset int64) error {
	span := fmt.Sprintf("bytes=%d-%d", offset, offset+int64(len(dst))-1)
	return b.do(ctx, request{method: http.MethodGet, name: name, span: span, read: func(answer *http.Response) error {
		switch {
		case answer.StatusCode != http.StatusPartialContent && offset > 0:
			return &refusal{status: answer.StatusCode, Message: "the server does not support ranges"}
		case answer.ContentLength >= 0 && answer.ContentLength < int64(len(dst)):
			return &refusal{status: http.StatusRequestedRangeNotSatisfiable}
		}
		if _, err := io.ReadFull(answer.Body, dst); err != nil {
			return errors.New("read the answer: " + err.Error()) // A broken connection must not look like a short file.
		}
		return nil
	}})
}

// List returns the size of each file.
func (b *Bucket) List(ctx context.Context) (map[string]int64, error) {
	type listing struct {
		XMLName               xml.Name `xml:"ListBucketResult"`
		IsTruncated           bool
		NextContinuationToken string
		Contents              []struct {
			Key  string
			Size int64
		}
	}
	sizes := map[string]int64{}
	for query := (url.Values{"list-type": {"2"}, "prefix": {b.prefix}, "delimiter": {"/"}}); ; {
		var page listing
		err := b.do(ctx, request{method: http.MethodGet, query: query, read: func(answer *http.Response) error {
			page = listing{}
			return xml.NewDecoder(io.LimitReader(answer.Body, maxListing)).Decode(&page)
		}})
		if err != nil {
			return nil, err
		}
		for _, file := range page.Contents {
			sizes[strings.TrimPrefix(file.Key, b.prefix)] = file.Size
		}
		if !page.IsTruncated {
			return sizes, nil
		}
		if page.NextContinuationToken == "" || page.NextContinuationToken == query.Get("continuation-token") {
			return nil, fmt.Errorf("the listing of %s is incomplete, and the server does not say how it continues", b)
		}
		query.Set("continuation-token", page.NextContinuationToken)
	}
}

// request concerns a file, or the bucket if name is "".
type request struct {
	method, name, span string
	query              url.Values
	body               []byte
	read               func(*http.Response) error
}

// refusal is an error that the server has answered. It omits the other fields of the answer, which may repeat the credentials.
type refusal struct {
	Code, Message string
	status        int
	region        string
}

func (r *refusal) Error() string {
	text := fmt.Sprintf("%.100s (HTTP status %d)", cmp.Or(r.Code, http.StatusText(r.status)), r.status)
	if r.Message != "" {
		text += fmt.Sprintf(": %.500s", r.Message)
	}
	if r.region != "" {
		text += fmt.Sprintf("; set AWS_REGION to %.50s", r.region)
	}
	return text
}

func (r *refusal) Is(target error) bool {
	return target == fs.ErrNotExist && r.status == http.StatusNotFound && r.Code != "NoSuchBucket" ||
		target == io.ErrUnexpectedEOF && r.status == http.StatusRequestedRangeNotSatisfiable
}

func (r *refusal) temporary() bool {
	return r.status >= http.StatusInternalServerError || r.status == http.StatusTooManyRequests || r.Code == "RequestTimeout"
}

// do makes a request, and repeats it after a temporary failure.
func (b *Bucket) do(ctx context.Context, r request) error {
	for try := 0; ; try++ {
		err := b.try(ctx, r)
		if err == nil {
			return nil
		}
		if refused, ok := errors.AsType[*refusal](err); ok && !refused.temporary() || try == tries-1 ||
			clock.Wait(ctx, backoff.Delay(b.pause, time.Minute, try)) != nil {
			return fmt.Errorf("%s %s/%s: %w", r.method, strings.TrimSuffix(b.location, "/"), r.name, err)
		}
	}
}

func (b *Bucket) try(ctx context.Context, r request) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	u := b.root
	if r.name != "" {
		u.Path += "/" + b.prefix + r.name
	}
	u.Path = cmp.Or(u.Path, "/")
	u.RawPath, u.RawQuery = strings.ReplaceAll(escape(u.Path), "%2F", "/"), strings.ReplaceAll(r.query.Encode(), "+", "%20")
	q, err := http.NewRequestWithContext(ctx, r.method, u.String(), bytes.NewReader(r.body))
	if err != nil {
		return err
	}
	if r.span != "" {
		q.Header.Set("Range", r.span)
	}
	b.sign(q, r.body, b.region, time.Now())
	answer, err := b.client.Do(q)
	if err != nil {
		return errors.New(err.Error()) // A broken connection must not look like a short file.
	}
	defer func() { _ = answer.Body.Close() }() // it was only read
	if answer.StatusCode >= http.StatusMultipleChoices {
		return b.refusalOf(answer)
	}
	if r.read == nil {
		return nil
	}
	return r.read(answer)
}

func (b *Bucket) refusalOf(answer *http.Response) *refusal {
	refused := &refusal{status: answer.StatusCode}
	_ = xml.NewDecoder(io.LimitReader(answer.Body, maxRefusal)).Decode(refused) // the status is enough
	if region := answer.Header.Get("X-Amz-Bucket-Region"); region != b.region {
		refused.region = region
	}
	if b.token != "" {
		refused.Message = strings.ReplaceAll(refused.Message, b.token, "[session token]")
	}
	return refused
}
