// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The result of one instruction, or whatever a local variable or a word of the stack holds at the start of a block. */
final class Variable {
    /** Instructions without a branch. It records the last value of each slot that it sets. The stack has the negative slots. */
    static final class Block {
        final List<Block> predecessors = new ArrayList<>(2);
        final Map<Integer, Variable> slots = new HashMap<>(2);
        int stackHeight;
        /** The fields that the method has assigned on every way to here, or null if no way is known yet. */
        Set<Member> assigned;
    }

    /** The declared type of a parameter or a result, or null. */
    String type;
    /** The class whose method has returned it, or null. */
    String producer;
    /** Whether it is a string constant or is read from a static field. */
    boolean constant;
    /** Whether it is the result of a store into an array that the stack still holds, as an initializer's stores are. */
    boolean fillsNewArray;
    /** If it is the result of a store that {@link NewObjects} has found, this is the constructor of the store's object. Otherwise it is null. */
    Member constructorOfTarget;
    boolean comparedWithNull;
    /** Whether it is read from a field that the same call has certainly assigned. */
    boolean justAssigned;

    private final Block block;
    private final int slot;
    private List<Variable> definitions;

    Variable() {
        this(null, 0);
    }

    Variable(Block block, int slot) {
        this.block = block;
        this.slot = slot;
    }

    /** Returns the reaching definitions, which keep apart the variables that a compiler has put into one slot. */
    List<Variable> definitions(Budget budget) {
        if (block == null) {
            return List.of(this);
        }
        if (definitions == null) {
            Set<Variable> found = new LinkedHashSet<>();
            Set<List<Object>> seen = new HashSet<>();
            Deque<Variable> open = new ArrayDeque<>(List.of(this));
            while (!open.isEmpty()) {
                Variable next = open.pop();
                budget.spend(1);
                if (next.block == null) {
                    found.add(next);
                } else if (next.definitions != null) {
                    found.addAll(next.definitions);
                } else if (seen.add(List.of(next.block, next.slot))) {
                    next.block.predecessors.forEach(before -> open.push(before.slots.getOrDefault(next.slot, new Variable(before, next.slot))));
                }
            }
            definitions = List.copyOf(found);
        }
        return definitions;
    }
}
