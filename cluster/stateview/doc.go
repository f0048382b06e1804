// SPDX-License-Identifier: Apache-2.0

// Package stateview summarizes a site's keyed states for operators, from the supervisors' inventories and the replica-set records.
// It only reads. "gust state" and the REST API show its results, and Storm has no counterpart.
package stateview
