// SPDX-License-Identifier: Apache-2.0

// Package s3 stores files in a bucket of an S3-compatible server. It makes four kinds of requests, and signs them with Signature Version 4.
//
// The usual libraries are not used because they build regular expressions and tables when the program starts, for which every daemon in
// the same binary would pay. Credentials come only from the environment and from AWS's files; no metadata service is ever asked.
package s3
