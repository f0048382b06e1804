// SPDX-License-Identifier: Apache-2.0

// What the pages with Storm's statistics share: the window, the columns, the tiles of current rates.

import { useApi, type Answer } from "../api";
import * as f from "../format";
import { go, here, route, search, to } from "../route";
import type { ErrorPlace, Rates, Stats, WindowStats } from "../types";
import { Choice, Meter, Tile, useSteady } from "./basics";
import { linked, number, Table, type Column } from "./table";

const windows: Record<string, string> = { 600: "10 min", 10800: "3 h", 86400: "1 day", ":all-time": "All time" };

const currentWindow = () => route.value.query.window ?? ":all-time";
const withSystem = () => ["true", "1"].includes(route.value.query.sys ?? "");

/** useStats asks one of Storm's pages for the window of the address. */
export function useStats<T>(path: string): Answer<T> {
  return useSteady(useApi<T>(path + search({ window: route.value.query.window, sys: withSystem() })));
}

export function WindowBar() {
  return (
    <div class="row between">
      <Choice label="Window" look="segments" of={Object.entries(windows).map(([window, name]) => [name, here({ window }), window === currentWindow()])} />
      <label class="check">
        <input type="checkbox" checked={withSystem()} onChange={() => go(here({ sys: !withSystem() }), true)} /> Show system stats
      </label>
    </div>
  );
}

export const measures = {
  capacity: [
    "Capacity",
    "The share of the last 10 minutes spent executing. A bolt near 100% needs more executors. For a shell bolt on a Java worker it stays near 0; the graph shows an estimate.",
  ],
  emitted: ["Emitted", "Tuples emitted."],
  transferred: ["Transferred", "Tuples sent to bolts, counted once for each receiving task."],
  executed: ["Executed", "Tuples received and executed."],
  executeLatency: ["Execute latency (ms)", "The mean time in execute."],
  processLatency: ["Process latency (ms)", "The mean time from a tuple's arrival to its ack."],
  completeLatency: ["Complete latency (ms)", "The mean time until a tuple's whole tree is acked; unknown without acking."],
  acked: ["Acked", "Tuples acked."],
  failed: ["Failed", "Tuples that were failed or timed out."],
} satisfies Record<keyof Stats, [string, string]>;

/** measured is one of Storm's figures, or null. Storm's routes give 0 for the mean of no tuples. */
export function measured(row: Stats, key: keyof Stats): number | null {
  const value = Number(row[key] ?? 0);
  if (value) return value;
  if (key === "completeLatency") return null;
  if (key.endsWith("Latency")) return (key === "executeLatency" ? row.executed : row.acked) ? 0 : null;
  return row.emitted == null && row[key] == null && row.executed == null && row.acked == null ? null : 0;
}

/** statsColumns are those of the measures that the rows have. */
export function statsColumns<Row extends Stats>(rows: Row[]): Column<Row>[] {
  const keys = (Object.keys(measures) as (keyof Stats)[]).filter((key) => rows.some((row) => key in row));
  return keys.map((key) => {
    const [name, hint] = measures[key];
    const value = (row: Row) => measured(row, key);
    const column = number(name, value, key.endsWith("Latency") ? f.fixed : f.count, { hint });
    if (key === "capacity") column.show = (row) => <Meter part={value(row) ?? 0}>{f.percent(value(row))}</Meter>;
    if (key === "failed") column.show = (row) => <span class={value(row) ? "bad" : ""}>{f.count(value(row))}</span>;
    return column;
  });
}

export function WindowTable({ title, rows }: { title: string; rows: WindowStats[] }) {
  const name = linked<WindowStats>(
    "Window",
    (row) => windows[row.window] ?? row.window,
    (row) => here({ window: row.window }),
  );
  const columns = statsColumns(rows).filter((c) => c.name !== "Capacity");
  return <Table title={title} rows={rows} columns={[name, ...columns]} empty="No worker has reported yet." />;
}

/** ErrorAt says when an error was, and leads to the log of its worker. */
export function ErrorAt({ topology, e }: { topology: string; e: ErrorPlace }) {
  return (
    <a class="at" href={to.workerLog(topology, e.errorHost, e.errorPort)} title={f.moment(e.errorTime * 1000)}>
      {f.duration(e.errorLapsedSecs)} ago on {e.errorHost}:{e.errorPort}
    </a>
  );
}

export function RateTiles({ now, bolt, spout }: { now: Rates; bolt?: boolean; spout?: boolean }) {
  return (
    <>
      <Tile name="Emitted" value={f.rate(now.emitted)} />
      <Tile name="Acked" value={f.rate(now.acked)} />
      <Tile name="Failed" value={f.rate(now.failed)} tone={!!now.failed && "bad"}>
        {!!now.failed && `${f.compact((100 * now.failed) / (now.failed + (now.acked ?? 0)))}% of all`}
      </Tile>
      <Tile name={bolt ? "Execute latency" : "Complete latency"} value={f.latency(now.latency_ms)} />
      {!spout && (
        <Tile name={bolt ? "Capacity" : "Busiest bolt"} value={f.percent(now.capacity)}>
          <Meter part={now.capacity ?? 0} />
        </Tile>
      )}
    </>
  );
}
