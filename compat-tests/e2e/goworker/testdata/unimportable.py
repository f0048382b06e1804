# SPDX-License-Identifier: Apache-2.0
"""A bolt that ends before it has read its handshake."""

import no_such_module  # noqa: F401
