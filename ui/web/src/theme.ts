// SPDX-License-Identifier: Apache-2.0

// Light or dark: as the system has it, until the user chooses the other.

import { signal } from "./signal";

const system = matchMedia("(prefers-color-scheme: dark)");
export const dark = signal(system.matches);

function show(wanted: boolean) {
  document.documentElement.style.colorScheme = wanted ? "dark" : "light";
  dark.set(wanted);
}

/** stored uses the browser's storage, which throws where the user has forbidden it. */
function stored<T>(use: (storage: Storage) => T): T | undefined {
  try {
    return use(localStorage);
  } catch {
    return undefined;
  }
}

export function followTheme() {
  const follow = () => show((stored((s) => s.getItem("dark")) ?? String(system.matches)) === "true");
  system.addEventListener("change", follow);
  follow();
}

export function toggleTheme() {
  show(!dark.value);
  stored((s) => (dark.value === system.matches ? s.removeItem("dark") : s.setItem("dark", String(dark.value))));
}
