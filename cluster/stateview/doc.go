// SPDX-License-Identifier: Apache-2.0

// Package stateview summarizes a site's keyed states for operators, from the supervisors' inventories and the replica-set records.
// It only reads. "gust state" and the REST API show its results, and Storm has no counterpart.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package stateview
