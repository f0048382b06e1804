// SPDX-License-Identifier: Apache-2.0

// Package keystore reads the keys and certificates that Storm's configuration names, and makes TLS settings from them.
//
// Storm names Java's key stores, JKS or PKCS12, with a password each; files in PEM are taken in their place. What a file holds is
// found out by looking at it, since Java does not go by its name either. The package stands for the key and trust managers below
// Storm's TlsTransportPlugin. Servers and clients both pick up renewed files.
package keystore
