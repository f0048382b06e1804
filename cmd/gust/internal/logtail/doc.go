// SPDX-License-Identifier: Apache-2.0

// Package logtail reads the ends of workers' logs from the logviewers of their machines, and follows them as they grow.
package logtail
