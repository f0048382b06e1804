// SPDX-License-Identifier: Apache-2.0

// For the bench: opens the address in argv[2] in new profiles, and prints for each visit the milliseconds to the first contentful paint and to
// the first table, and the bytes of the whole page, headers and answers of the API included.

import { launch } from "./browser.js";

const visits = 7;
const browser = await launch();
const samples = [];
for (let i = 0; i < visits; i++) {
  const page = await browser.newPage(); // in a context of its own: no cache, no connection, a new process
  await page.addInitScript(() => {
    new MutationObserver(() => document.querySelector("main section") && (window.filled ??= performance.now())).observe(document, {
      childList: true,
      subtree: true,
    });
  });
  await page.goto(process.argv[2]);
  for (const name of ["Topology summary", "Supervisor summary", "Nimbus summary", "Cluster resources"]) await page.getByRole("heading", { name }).waitFor();
  await page.waitForFunction(() => performance.getEntriesByName("first-contentful-paint").length);
  samples.push(
    await page.evaluate(() => ({
      paint: performance.getEntriesByName("first-contentful-paint")[0].startTime,
      filled: window.filled,
      bytes: performance.getEntries().reduce((sum, entry) => sum + (entry.transferSize ?? 0), 0),
    })),
  );
  await page.close();
}
await browser.close();
console.log(JSON.stringify(samples));
