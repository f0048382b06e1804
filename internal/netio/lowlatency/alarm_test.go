// SPDX-License-Identifier: Apache-2.0

// This file sets an alarm.

package lowlatency

import (
	"context"
	"testing"
	"time"
)

func TestAnAlarmKeepsItsFirstTimeAndCanBeSetAgain(t *testing.T) {
	a, err := NewAlarm()
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	began, rings := time.Now(), 0
	a.Set(time.Millisecond)
	a.Set(time.Hour)
	a.Run(ctx, func() {
		if rings++; rings == 3 {
			cancel()
		} else {
			a.Set(time.Millisecond)
		}
	})
	if took := time.Since(began); rings != 3 || took < 3*time.Millisecond {
		t.Errorf("%d rings in %v", rings, took)
	}
}
