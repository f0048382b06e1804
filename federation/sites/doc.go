// SPDX-License-Identifier: Apache-2.0

// Package sites knows the other sites: who they are and what they may do (Config), and the one connection to each (Mesh), on which any number of
// streams go side by side. A site is whoever shows a certificate for its name that the conf trusts for that name.
//
// It does not know what streams carry; that is for federation/gateway. Nimbus uses only the Config. It stands for nothing in Storm.
package sites
