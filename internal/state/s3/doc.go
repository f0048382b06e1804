// SPDX-License-Identifier: Apache-2.0

// Package s3 stores files in a bucket of Amazon S3 or a compatible server, through the AWS SDK.
package s3
