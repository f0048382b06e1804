// SPDX-License-Identifier: Apache-2.0

// Package digesttest gives tests several users who log in to a daemon with Storm's digest transport.
package digesttest
