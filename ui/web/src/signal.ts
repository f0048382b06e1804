// SPDX-License-Identifier: Apache-2.0

// A value outside the tree of components, which they can follow.

import { useLayoutEffect, useReducer } from "preact/hooks";

export type Signal<T> = ReturnType<typeof signal<T>>;

export function signal<T>(value: T) {
  const followers = new Set<() => void>();
  const self = {
    value,
    set(next: T) {
      if (next === self.value) return;
      self.value = next;
      followers.forEach((tell) => tell());
    },
    /** use is a hook: it gives the value, and has its component drawn again when that changes. */
    use(): T {
      const [, again] = useReducer<number, void>((n) => n + 1, 0);
      const drawn = self.value;
      useLayoutEffect(() => {
        const tell = () => again();
        followers.add(tell);
        if (drawn !== self.value) tell();
        return () => void followers.delete(tell);
      }, [followers]);
      return drawn;
    },
  };
  return self;
}
