// SPDX-License-Identifier: Apache-2.0

// Package standin plays the workers on both sides of a pair of gateways: spout, bolts and ackers speak Storm's wire and do nothing else, since real
// workers would leave a small machine no time for the gateways. It checks that each bolt gets each tuple once and in order.
// It also plays the many peers of one site.
package standin
