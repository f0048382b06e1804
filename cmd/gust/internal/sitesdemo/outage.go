// SPDX-License-Identifier: Apache-2.0

// This file decides when a demo's link is cut and restored.

package sitesdemo

import "time"

// cutAfter is the time from a demo's first results to the cut.
const cutAfter = 8 * time.Second

// outage has the times of the first results, of the cut and of the link's return. Each is zero until its event has happened.
type outage struct{ began, cut, restored time.Time }

// advance takes the next step if that step is due. A demo calls it for each frame, from its first results on.
func (o *outage) advance(now time.Time, length time.Duration) {
	switch {
	case o.began.IsZero():
		o.began = now
	case o.cut.IsZero() && now.Sub(o.began) >= cutAfter:
		o.cut = now
	case o.isCut() && now.Sub(o.cut) >= length:
		o.restored = now
	}
}

func (o *outage) isCut() bool { return !o.cut.IsZero() && o.restored.IsZero() }
