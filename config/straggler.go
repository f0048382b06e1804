// SPDX-License-Identifier: Apache-2.0

// The values of gust.straggler.policy.

package config

import "fmt"

// StragglerPolicy says what is done about stragglers.
type StragglerPolicy string

// The policies.
const (
	ReportStragglers StragglerPolicy = "report"
	MoveStragglers   StragglerPolicy = "move"
	IgnoreStragglers StragglerPolicy = "off"
)

// ParseStragglerPolicy reads the value of gust.straggler.policy, nil if it is not set. Off without quotes is false in YAML, and means the
// same.
func ParseStragglerPolicy(value any) (StragglerPolicy, error) {
	switch value {
	case nil, string(ReportStragglers):
		return ReportStragglers, nil
	case string(MoveStragglers):
		return MoveStragglers, nil
	case false, string(IgnoreStragglers):
		return IgnoreStragglers, nil
	default:
		return ReportStragglers, fmt.Errorf("%s is '%v'; it must be %s, %s or %s", GustStragglerPolicy, value, ReportStragglers, MoveStragglers, IgnoreStragglers)
	}
}
