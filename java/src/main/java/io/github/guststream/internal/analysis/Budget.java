// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

/** Bounds the time and the memory of an analysis. */
final class Budget {
    private long steps;

    Budget(long steps) {
        this.steps = steps;
    }

    void add(long more) {
        steps += more;
    }

    void spend(int cost) {
        steps -= cost;
        if (steps < 0) {
            throw new AnalysisException("its code is too large to analyse");
        }
    }
}
