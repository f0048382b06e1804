// SPDX-License-Identifier: Apache-2.0

// Package autoscaling applies the policy of package autoscale to the bolts for which a user has turned it on, and adds its advice to every
// topology's flow.
//
// Each such topology has one znode under its name, with the bounds and the policy's state. It is written before a step is taken, so the
// next leader judges a growth that this one has begun. If the step never happened, the policy sees that from the bolt's size. Measurements
// are not stored, and a new leader measures a whole window before it decides.
//
// A step is a rebalance while the bolts have enough tasks, and otherwise an update.
package autoscaling
