// SPDX-License-Identifier: Apache-2.0

package gotype

// This file asks a format, when the job is built, whether it can carry its type.

// CheckWriting returns why a format cannot write its records exactly. A sink reports that from Describe.
func CheckWriting(format any) error {
	if f, ok := format.(interface{ CheckWriting() error }); ok {
		return f.CheckWriting()
	}
	return nil
}

// CheckReading returns why a format cannot fill its records exactly. A source reports that from Describe.
func CheckReading(format any) error {
	if f, ok := format.(interface{ CheckReading() error }); ok {
		return f.CheckReading()
	}
	return nil
}
