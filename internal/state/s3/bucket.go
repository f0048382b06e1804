// SPDX-License-Identifier: Apache-2.0

// This file makes the requests.

package s3

import (
	"bytes"
	"context"
	"crypto/md5"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"strings"
	"sync"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"
)

// Bucket is the files below one prefix of a bucket. It is safe for concurrent use.
type Bucket struct {
	location, name, prefix string
	options                Options
	client                 *s3.Client
	archived               sync.Map // by name, as of the last listing
}

// String returns the location.
func (b *Bucket) String() string { return b.location }

// Put stores a file, with the checksum that Object Lock requires.
func (b *Bucket) Put(ctx context.Context, name string, data []byte) error {
	sum := md5.Sum(data)
	_, err := b.client.PutObject(ctx, &s3.PutObjectInput{
		Bucket: &b.name, Key: new(b.prefix + name), Body: bytes.NewReader(data), ContentMD5: new(base64.StdEncoding.EncodeToString(sum[:])),
		ServerSideEncryption: types.ServerSideEncryption(b.options.Encryption), SSEKMSKeyId: optional(b.options.KMSKey),
	})
	return b.explain(http.MethodPut, name, err)
}

// Delete removes a file, and succeeds if there is none.
func (b *Bucket) Delete(ctx context.Context, name string) error {
	_, err := b.client.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: &b.name, Key: new(b.prefix + name)})
	if err = b.explain(http.MethodDelete, name, err); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// ReadAt fills dst with the bytes of a file from offset on. The error of a missing file is fs.ErrNotExist, and that of a short one
// io.ErrUnexpectedEOF.
func (b *Bucket) ReadAt(ctx context.Context, name string, dst []byte, offset int64) error {
	span := fmt.Sprintf("bytes=%d-%d", offset, offset+int64(len(dst))-1)
	for try := 1; ; try++ { // The SDK does not repeat a request whose answer breaks off.
		answer, err := b.client.GetObject(ctx, &s3.GetObjectInput{Bucket: &b.name, Key: new(b.prefix + name), Range: &span})
		if err != nil {
			return b.explain(http.MethodGet, name, err)
		}
		_, err = io.ReadFull(answer.Body, dst)
		_ = answer.Body.Close() // it was only read
		switch {
		case answer.ContentRange == nil && offset > 0:
			return b.explain(http.MethodGet, name, errors.New("the server does not support ranges"))
		case answer.ContentLength != nil && *answer.ContentLength < int64(len(dst)):
			return fmt.Errorf("read %s in %s: %w", name, b, io.ErrUnexpectedEOF)
		case err == nil || try == tries:
			return b.explain(http.MethodGet, name, err)
		}
	}
}

// List returns the size of each file.
func (b *Bucket) List(ctx context.Context) (map[string]int64, error) {
	sizes := map[string]int64{}
	query := &s3.ListObjectsV2Input{Bucket: &b.name, Prefix: &b.prefix, Delimiter: new("/")}
	for {
		page, err := b.client.ListObjectsV2(ctx, query)
		if err != nil {
			return nil, b.explain(http.MethodGet, "", err)
		}
		for _, file := range page.Contents {
			name := strings.TrimPrefix(aws.ToString(file.Key), b.prefix)
			sizes[name] = aws.ToInt64(file.Size)
			archived, err := b.isArchived(ctx, file)
			if err != nil {
				return nil, b.explain(http.MethodHead, name, err)
			}
			b.archived.Store(name, archived)
		}
		if page.IsTruncated != nil && !*page.IsTruncated {
			return sizes, nil
		}
		// The SDK's paginator would end here without an error, and a pruning would then delete parts that are in use.
		if next := aws.ToString(page.NextContinuationToken); next == "" || next == aws.ToString(query.ContinuationToken) {
			return nil, fmt.Errorf("the listing of %s is incomplete, and the server does not say how it continues", b)
		}
		query.ContinuationToken = page.NextContinuationToken
	}
}

func (b *Bucket) isArchived(ctx context.Context, file types.Object) (bool, error) {
	cold := file.StorageClass == types.ObjectStorageClassGlacier || file.StorageClass == types.ObjectStorageClassDeepArchive
	if !cold && file.StorageClass != types.ObjectStorageClassIntelligentTiering {
		return false, nil
	}
	head, err := b.client.HeadObject(ctx, &s3.HeadObjectInput{Bucket: &b.name, Key: file.Key})
	if _, deleted := errors.AsType[*types.NotFound](err); deleted {
		return false, nil
	} else if err != nil {
		return false, err
	}
	return (cold || head.ArchiveStatus != "") && !strings.Contains(aws.ToString(head.Restore), `ongoing-request="false"`), nil
}

// Archived reports whether, at the last listing, a file had to be restored before it could be read.
func (b *Bucket) Archived(name string) bool {
	archived, _ := b.archived.Load(name)
	return archived == true
}

// requestError does not wrap its cause, so that a broken connection does not look like a short file.
type requestError struct {
	text string
	kind error
}

func (f *requestError) Error() string { return f.text }

func (f *requestError) Unwrap() error { return f.kind }

// explain shortens an error of the SDK, and removes the session token, which servers may repeat.
func (b *Bucket) explain(method, name string, err error) error {
	if err == nil {
		return nil
	}
	f := &requestError{text: err.Error()}
	refusal, refused := errors.AsType[smithy.APIError](err)
	if answer, ok := errors.AsType[*smithyhttp.ResponseError](err); ok && refused {
		status, message := answer.HTTPStatusCode(), refusal.ErrorMessage()
		if token := answer.Response.Request.Header.Get("X-Amz-Security-Token"); token != "" {
			message = strings.ReplaceAll(message, token, "[session token]")
		}
		f.text = fmt.Sprintf("%.100s (HTTP status %d): %.500s", refusal.ErrorCode(), status, message)
		if region := answer.Response.Header.Get("X-Amz-Bucket-Region"); region != "" && region != b.client.Options().Region {
			f.text += fmt.Sprintf("; set AWS_REGION to %.50s", region)
		}
		if status == http.StatusNotFound && refusal.ErrorCode() != "NoSuchBucket" {
			f.kind = fs.ErrNotExist
		} else if status == http.StatusRequestedRangeNotSatisfiable {
			f.kind = io.ErrUnexpectedEOF
		}
	}
	return fmt.Errorf("%s %s/%s: %w", method, strings.TrimSuffix(b.location, "/"), name, f)
}
