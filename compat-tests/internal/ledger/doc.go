// SPDX-License-Identifier: Apache-2.0

// Package ledger reads what the tasks of a test topology wrote: lines of
// tab-separated cells in OUT/COMPONENT/TASK.INCARNATION.tsv. The Java class
// org.gust.compat.part.Ledger writes them. It does not judge them.
package ledger
