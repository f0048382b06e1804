// SPDX-License-Identifier: Apache-2.0

// Package secure implements "gust secure", which sets up a cluster in which every port is authenticated and encrypted, without Kerberos.
//
// A [Cluster] is a directory on the administrator's machine. It holds the certificate authorities, and one directory for each host
// and each user, which [Install] puts in place on the target machine.
//
// There are two authorities, because Storm's Java client checks who signed a server's certificate but not the name in it. The main one
// signs the daemons' certificates and the users', and only the daemons' are valid for a server. The other signs the workers'
// certificates, which must be valid for a server too, and so must not be trusted by Nimbus's clients.
//
// Only the hosts that have one of the [Roles] get the daemons' keys. The others get those of a supervisor, because topologies can read them.
//
// A worker's certificate only opens TLS connections, and its name maps to no user. The worker then logs in with its topology's token
// or secret.
package secure
