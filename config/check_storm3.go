// SPDX-License-Identifier: Apache-2.0

// The validators that Storm 3 has added, with its texts.

package config

func (r *refuser) zstdLevel(name string, v any) bool {
	if !r.integer(name, v) {
		return false
	}
	if level, _, _ := numberParts(v); v != nil && (level < 1 || level > 19) {
		return r.refuse("Field '%s' is invalid: %d. Zstd compression level must be between 1 and 19.", name, level)
	}
	return true
}

func (r *refuser) openUnitInterval(name string, v any) bool {
	if _, number, ok := numberParts(v); v == nil || ok && number > 0 && number < 1 {
		return true
	}
	return r.refuse("Field %s must be a number in the open interval (0, 1), got: %s", name, r.shown(v))
}
