// SPDX-License-Identifier: Apache-2.0

// Package large tests a federation of 16 real sites under a seeded schedule of faults, sites that join beside gateways of earlier releases,
// and a site with 24 real supervisors. Its own files are the topology and the dataflow that they run, which use no JVM.
package large
