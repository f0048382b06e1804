// SPDX-License-Identifier: Apache-2.0

// Starts the system's Chromium with a fresh profile, and without its calls home.

import fs from "node:fs";
import path from "node:path";
import { chromium } from "playwright-core";

export function launch() {
  const candidates = process.env.PATH.split(path.delimiter).flatMap((dir) => ["chromium", "chromium-browser"].map((name) => path.join(dir, name)));
  const executablePath = candidates.find((file) => fs.existsSync(file));
  if (!executablePath) throw new Error("no chromium is on PATH; make setup installs it");
  const args = ["--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update", "--disable-sync"];
  return chromium.launch({ executablePath, args });
}
