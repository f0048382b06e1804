// SPDX-License-Identifier: Apache-2.0

// The cluster that the browser tests look at: one "gust dev" with three sites, and the topologies of testdata/topology on Go workers.

import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import net from "node:net";
import os from "node:os";
import path from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";

const run = promisify(execFile);
export const root = fileURLToPath(new URL("../../..", import.meta.url));
export const binary = process.env.GUST_BINARY ?? path.join(root, "bin/gust");

/** kept is where screenshots and the daemons' output stay after a run. */
export const kept = process.env.GUST_UI_OUTPUT ?? path.join(root, "build/ui");
/** limit is how long anything is waited for, in milliseconds. */
export const limit = Number(process.env.GUST_UI_LIMIT_MS ?? 60_000);
/** hostile is also in testdata/topology. */
export const hostile = `<img src=x onerror="pwned=1"> a/b %2F 50% ü&x=#?`;

/** until gives what `ask` gives once that is true. */
export async function until(what, ask) {
  for (const end = Date.now() + limit; Date.now() < end; await pause(100)) {
    const answer = await ask();
    if (answer) return answer;
  }
  throw new Error(`not within ${limit / 1000} s: ${what}`);
}

export async function listen(server, port = 0) {
  await once(server.listen(port, "127.0.0.1"), "listening");
  return server.address().port;
}

/** freePorts gives the first of `n` free ports, which are free 1000 and 2000 higher too. They lie below those that the kernel hands out. */
async function freePorts(n) {
  for (;;) {
    const first = 10_000 + n * Math.floor(Math.random() * (900 / n));
    const servers = [0, 1000, 2000].flatMap((shift) => Array.from({ length: n }, (_, i) => [net.createServer(), first + shift + i]));
    const tried = await Promise.allSettled(servers.map(([server, port]) => listen(server, port)));
    await Promise.all(servers.map(([server]) => new Promise((done) => server.close(done))));
    if (tried.every((one) => one.status === "fulfilled")) return first;
  }
}

const flags = (conf) => Object.entries(conf).flatMap(([key, value]) => ["-c", `${key}=${JSON.stringify(value)}`]);

export class Cluster {
  dir = fs.mkdtempSync(path.join(os.tmpdir(), "gust-ui-"));
  program = path.join(this.dir, "topology");
  env = { ...process.env, STORM_CONF_DIR: path.join(this.dir, "eu/conf") };
  daemons = new Set();

  async start() {
    fs.rmSync(kept, { recursive: true, force: true });
    fs.mkdirSync(kept, { recursive: true });
    await run("go", ["build", "-trimpath", "-o", this.program, "./ui/web/testdata/topology"], { cwd: root });
    const first = await freePorts(20);
    const range = (from, n) => Array.from({ length: n }, (_, i) => first + from + i);
    [this.nimbusPort, this.sparePort] = [first, first + 6];
    this.url = `http://127.0.0.1:${first + 4}/`;
    const conf = {
      "nimbus.thrift.port": first,
      "storm.zookeeper.port": first + 1,
      "supervisor.thrift.port": first + 2,
      "gust.federation.port": first + 3,
      "ui.port": first + 4,
      "logviewer.port": first + 5,
      "supervisor.slots.ports": range(8, 5),
      "gust.gateway.ports": [first + 14, first + 19],
      "worker.profiler.enabled": true,
    };
    const dev = this.spawn(["dev", "--dir", this.dir, "--sites", "3", ...flags(conf)], process.env);
    for await (const line of createInterface(dev.stdout)) if (line.startsWith("gust ready")) return void dev.stdout.resume();
    throw new Error(`gust dev has ended; see ${kept}/dev.log`);
  }

  spawn(args, env = this.env) {
    const daemon = spawn(binary, args, { env, stdio: ["ignore", "pipe", fs.openSync(path.join(kept, `${args[0]}.log`), "a")] });
    this.daemons.add(daemon);
    daemon.on("exit", () => this.daemons.delete(daemon));
    return daemon;
  }

  /** ui starts a "gust ui" on the spare port, which looks for Nimbus at `nimbusPort`. */
  async ui(nimbusPort) {
    const daemon = this.spawn(["ui", ...flags({ "ui.host": "127.0.0.1", "ui.port": this.sparePort, "nimbus.thrift.port": nimbusPort })]);
    const url = `http://127.0.0.1:${this.sparePort}/`;
    await until("gust ui answers", () =>
      fetch(url).then(
        (answer) => answer.text(),
        () => false,
      ),
    );
    return { url, stop: () => this.end(daemon) };
  }

  /** submit submits a shape of testdata/topology, or with `file` a topology in YAML. */
  async submit(shape, name, conf = {}, file = this.program) {
    await run(binary, ["submit", file, "--name", name, ...flags(conf)], { env: { ...this.env, SHAPE: shape } });
  }

  /** submitDataflow submits testdata/dataflow, and returns a function that makes it halt. */
  async submitDataflow(name) {
    const [program, flag] = ["dataflow", "halt"].map((file) => path.join(this.dir, file));
    await run("go", ["build", "-trimpath", "-o", program, "./ui/web/testdata/dataflow"], { cwd: root });
    await this.submit("", name, { "topology.environment": { HALT: flag } }, program);
    return () => fs.writeFileSync(flag, "");
  }

  /** submitIdle submits a topology that does nothing, and is cheap to submit. */
  async submitIdle(name) {
    const file = path.join(this.dir, "idle.yaml");
    if (!fs.existsSync(file)) fs.writeFileSync(file, "spouts: [{id: s, command: cat, fields: [n]}]\n");
    await this.submit("", name, {}, file);
  }

  async gust(...args) {
    await run(binary, args, { env: this.env });
  }

  async get(route) {
    return (await fetch(`${this.url}api/v1/${route}`)).json();
  }

  async idOf(name) {
    return (await this.get("topology/summary")).topologies.find((t) => t.name === name)?.id;
  }

  /** pidsOfWorkers are those of the first site, as its supervisor notes them. */
  pidsOfWorkers() {
    const workers = path.join(this.dir, "eu/local/workers");
    const pids = (id) => {
      try {
        return fs.readdirSync(path.join(workers, id, "pids"));
      } catch {
        return []; // it is being made or removed
      }
    };
    return fs.readdirSync(workers).flatMap(pids);
  }

  async end(daemon) {
    daemon.kill();
    await once(daemon, "exit");
  }

  async stop() {
    await Promise.all([...this.daemons].map((daemon) => this.end(daemon)));
    fs.rmSync(this.dir, { recursive: true, force: true });
  }
}
