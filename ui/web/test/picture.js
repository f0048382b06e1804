// SPDX-License-Identifier: Apache-2.0

// Takes the README's picture, docs/ui.png: the topology's page in "gust demo --regions", while one region is cut off. "make ui-picture" runs it.

import { spawn } from "node:child_process";
import { once } from "node:events";
import path from "node:path";
import { launch } from "./browser.js";
import { binary, root, until } from "./cluster.js";

const file = path.join(root, "docs/ui.png");
const browser = await launch();
const demo = spawn(binary, ["demo", "--regions"], { stdio: ["ignore", "pipe", "inherit"] });
const ended = once(demo, "exit");
let said = "";
demo.stdout.on("data", (text) => (said += text));
try {
  const address = await until("the demo names its web UI", () => /The web UI of \S+ is at (\S+)\n/.exec(said)?.[1]);
  await until("the workers run", () => said.includes("will be cut off"));
  const { topologies } = await (await fetch(`${address}/api/v1/topology/summary`)).json();
  const page = await browser.newPage({ viewport: { width: 1360, height: 1100 }, colorScheme: "light" });
  await page.goto(`${address}/topology?id=${encodeURIComponent(topologies[0].id)}`);
  await until("a region is cut off", () => said.includes("is cut off"));
  await page.getByText("is unreachable").first().waitFor();
  await page.screenshot({ path: file });
  console.log(`Wrote ${file}.`);
} catch (error) {
  console.error(said);
  throw error;
} finally {
  demo.kill("SIGINT");
  await Promise.all([ended, browser.close()]);
}
