// SPDX-License-Identifier: Apache-2.0

// Package statistics is the only place where Nimbus reads the statistics and errors that workers write to the cluster state. The
// UI's pages, the health monitor and the policies all get them from a [Cache]. It reads on demand and has no loop; the cleaner calls
// [Cache.Sweep].
package statistics
