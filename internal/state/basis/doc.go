// SPDX-License-Identifier: Apache-2.0

// Package basis describes what a bolt's keyed state was built from: its provider, its kept fields, the bolt's settings, and the Kafka
// subscriptions that feed it. Package routing describes its groupings.
//
// Nimbus stores the description in the record of each state, and an export carries it along. It follows from a topology's code and conf
// alone. It therefore has all settings, and only the comparison with a new version asks which of them shape the state.
package basis
