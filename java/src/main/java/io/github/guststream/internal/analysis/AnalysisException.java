// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

/** Says why a component cannot be analysed. */
public final class AnalysisException extends RuntimeException {
    AnalysisException(String reason) {
        super(reason);
    }
}
