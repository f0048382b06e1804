// SPDX-License-Identifier: Apache-2.0

// Package doctor runs "gust doctor" against running clusters of gust and of stock Storm.
package doctor
