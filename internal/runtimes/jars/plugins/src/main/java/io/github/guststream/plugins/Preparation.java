// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.plugins;

/**
 * The call of prepare on a plug-in that Nimbus can do without. Storm starts even if that call fails, and then never uses the plug-in.
 * The host tries again before each use.
 */
final class Preparation {
    private final Plugin plugin;
    private final Runnable prepare;
    private boolean done;

    Preparation(Plugin plugin, Runnable prepare) {
        this.plugin = plugin;
        this.prepare = prepare;
        try {
            ensure();
        } catch (Refusal e) {
            System.err.println(e.getMessage());
        }
    }

    void ensure() throws Refusal {
        if (!done) {
            plugin.run("prepare", prepare);
            done = true;
        }
    }

    boolean isDone() {
        return done;
    }
}
