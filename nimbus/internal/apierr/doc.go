// SPDX-License-Identifier: Apache-2.0

// Package apierr builds the errors that Nimbus returns to clients. Nimbus and its parts all use it, so that each kind of failure
// becomes the exception and the text that Storm's Nimbus would return.
package apierr
