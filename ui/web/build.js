// SPDX-License-Identifier: Apache-2.0

// Builds the page into dist/, each file gzipped. With --check it writes nothing, and fails if dist/ is not current.
// Contents are compared unpacked, since each zlib packs in its own way.

import fs from "node:fs";
import { fileURLToPath } from "node:url";
import { gunzipSync, gzipSync } from "node:zlib";
import { build } from "vite";

process.chdir(fileURLToPath(new URL(".", import.meta.url)));
const { output } = await build({
  base: "./", // a proxy may put the page under any path
  logLevel: "warn",
  build: {
    write: false,
    target: "es2022",
    assetsInlineLimit: 0, // the Content-Security-Policy allows no data: addresses
    modulePreload: { polyfill: false },
  },
});

const wanted = new Map(output.map((file) => [`dist/${file.fileName}.gz`, Buffer.from(file.code ?? file.source)]));
const libraries = Object.keys(JSON.parse(fs.readFileSync("package.json")).dependencies);
wanted.set("dist/assets/licenses.txt.gz", Buffer.from(libraries.map((name) => `${name}\n\n${fs.readFileSync(`node_modules/${name}/LICENSE`)}`).join("\n\n")));
fs.mkdirSync("dist/assets", { recursive: true });
const there = fs.readdirSync("dist", { recursive: true }).map((name) => `dist/${name}`);
const old = there.filter((path) => path.endsWith(".gz") && !wanted.has(path));
const changed = [...wanted].filter(([path, body]) => !there.includes(path) || !gunzipSync(fs.readFileSync(path)).equals(body));

if (!process.argv.includes("--check")) {
  for (const path of old) fs.rmSync(path);
  for (const [path, body] of changed) fs.writeFileSync(path, gzipSync(body, { level: 9 }));
} else if (old.length + changed.length > 0) {
  console.error(`ui/web/dist is not what make ui makes; run it and commit: ${[...old, ...changed.map(([path]) => path)].join(" ")}`);
  process.exit(1);
}
