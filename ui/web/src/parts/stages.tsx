// SPDX-License-Identifier: Apache-2.0

// The phase, stages, splits and checkpoints of a topology that was written with package dataflow.

import * as f from "../format";
import { to } from "../route";
import type { Checkpoint, DataflowStats, Replica, Split, Stage } from "../types";
import { Meter, Pill, Tile } from "./basics";
import { linked, number, Table, text } from "./table";

const phaseTones = new Map<string, f.Tone>([
  ["running", "good"],
  ["recovering", "warn"],
  ["halted", "bad"],
]);
const toneOf = (r: Replica) => phaseTones.get(r.phase) ?? "plain";
const nameOf = (r: Replica) => (r.site ? `Site ${r.site}` : `Replica ${r.number}`);
const sum = <T,>(all: T[], value: (one: T) => number | undefined) => all.reduce((total, one) => total + (value(one) ?? 0), 0);

/** Phases says what each replica is waiting for. The reason for a halt is among the problems. */
export function Phases({ of: { replicas } }: { of: DataflowStats }) {
  return (
    <>
      {replicas
        .filter((r) => r.reason && r.phase !== "halted")
        .map((r) => (
          <p key={nameOf(r)} class={`banner ${toneOf(r)}`}>
            {replicas.length > 1 ? nameOf(r) : "The dataflow"} is {r.phase}: {r.reason}
          </p>
        ))}
    </>
  );
}

/** DataflowTiles has the phase and the last checkpoint of each replica, and sums over all stages. */
export function DataflowTiles({ of: { replicas, stages } }: { of: DataflowStats }) {
  const ofKind = (kind: Stage["kind"]) => stages.filter((s) => s.kind === kind);
  const lags = stages.flatMap((s) => s.lag_ms ?? []);
  const waits = stages.some((s) => s.timed && !s.ended && s.lag_ms === undefined);
  const [late, rejected] = [sum(stages, (s) => s.records.late), sum(stages, (s) => s.records.rejected)];
  return (
    <>
      {replicas.map((r) => {
        const last = r.checkpoints.filter((c) => c.committed).pop();
        const facts = [last && `checkpoint ${f.count(last.number)}`, r.rollbacks > 0 && f.plural(r.rollbacks, "rollback")];
        return (
          <Tile key={nameOf(r)} name={replicas.length > 1 ? nameOf(r) : "Phase"} value={r.phase} tone={toneOf(r)}>
            {facts.filter(Boolean).join(" · ")}
          </Tile>
        );
      })}
      <Tile name="Read" value={f.rate(sum(ofKind("source"), (s) => s.in_rate))}>
        {stages.some((s) => s.backlog !== undefined) && `backlog ${f.count(sum(stages, (s) => s.backlog))}`}
      </Tile>
      <Tile name="Written" value={f.rate(sum(ofKind("sink"), (s) => s.out_rate))} />
      <Tile name="Event-time lag" value={f.lag(lags.length && !waits ? Math.max(...lags) : undefined)}>
        {waits && "no time is complete yet"}
      </Tile>
      <Tile name="Late" value={f.count(late)} tone={late > 0 && "warn"} />
      <Tile name="Rejected" value={f.count(rejected)} tone={rejected > 0 && "warn"} />
    </>
  );
}

export function Stages({ topology, rows }: { topology: string; rows: Stage[] }) {
  const counted = (name: string, key: keyof Stage["records"], hint: string, optional = false) =>
    number<Stage>(name, (s) => s.records[key], f.count, { hint, optional });
  return (
    <Table<Stage>
      title="Stages"
      rows={rows}
      empty="No worker has reported yet."
      columns={[
        linked(
          "Id",
          (s) => s.id,
          (s) => to.component(topology, s.id),
        ),
        rows.some((s) => s.site) && text("Site", (s) => s.site),
        text("Operators", (s) => [s.guarantee ? `${s.kind}, ${s.guarantee}` : s.kind, ...(s.operators?.slice(1) ?? [])].join("\n"), { kind: "prose" }),
        number("Tasks", (s) => s.tasks, f.count, { show: (s) => (s.reporting < s.tasks ? `${s.reporting} of ${s.tasks}` : f.count(s.tasks)) }),
        number("In", (s) => s.in_rate, f.rate, { hint: "Records read or received. A combined partial result counts as one." }),
        number("Out", (s) => s.out_rate, f.rate, { hint: "Records sent on or written." }),
        number("Busy", (s) => s.busy, f.percent, {
          hint: "The share of time for which the busiest task works.",
          show: (s) => <Meter part={s.busy}>{f.percent(s.busy)}</Meter>,
        }),
        number("Back-pressure", (s) => s.blocked, f.percent, {
          hint: "The highest share of time for which a task waits for later stages.",
          show: (s) => (s.bottleneck ? <Pill tone="warn">bottleneck</Pill> : f.percent(s.blocked)),
        }),
        number("Lag", (s) => s.lag_ms, f.lag, { hint: "How far event time is behind the clock.", show: (s) => (s.ended ? "ended" : f.lag(s.lag_ms)) }),
        counted("Late", "late", "Records that were behind their split's event time."),
        counted("Rejected", "rejected", "Records that could not be decoded."),
        counted("Too far ahead", "future", "Records whose time was too far ahead to advance event time.", true),
        number("Cache", (s) => s.cached_bytes, f.bytes, { hint: "The estimated state in the workers' memory.", optional: true }),
        text("Held by", (s) => s.held_by_sites?.map((site) => `site ${site}`).join(", ") ?? (s.held_by && `${s.held_by.source}: ${s.held_by.id}`), {
          hint: "The split or the site that keeps the stage's event time from advancing.",
          kind: "prose",
          optional: true,
        }),
      ]}
    />
  );
}

/** Splits lists the splits of all sources, or of one. */
export function Splits({ topology, of, source }: { topology: string; of: DataflowStats; source?: string }) {
  const rows = of.splits.filter((s) => !source || s.source === source);
  const total = sum(of.stages, (s) => (!source || s.id === source ? s.splits : 0));
  return (
    <Table<Split>
      title="Splits"
      rows={rows}
      empty="No split is being read."
      tools={total > rows.length && <small>{`the ${f.count(rows.length)} of ${f.count(total)} that are furthest behind`}</small>}
      columns={[
        linked(
          "Source",
          (s) => s.source,
          (s) => to.component(topology, s.source),
        ),
        text("Split", (s) => s.id, { kind: "prose" }),
        number("Event time", (s) => s.event_time, f.moment, { hint: "The time before which the split has finished everything." }),
        number("Lag", (s) => s.lag_ms, f.lag),
        number("Backlog", (s) => s.backlog, f.count, { hint: "Records that have not been read yet. For a Kafka partition, this is its lag." }),
        text("State", (s) => (s.holding ? "holds event time back" : s.idle ? "idle" : ""), {
          optional: true,
          show: (s) => (s.holding ? <Pill tone="warn">holds event time back</Pill> : s.idle && <Pill tone="plain">idle</Pill>),
        }),
      ]}
    />
  );
}

export function Checkpoints({ replicas }: { replicas: Replica[] }) {
  const rows = replicas.flatMap((r) => r.checkpoints.map((c) => ({ ...c, replica: r.site ?? r.number }))).sort((a, b) => b.started - a.started);
  return (
    <Table<Checkpoint & { replica: string | number }>
      title="Checkpoints"
      rows={rows}
      empty="None has started yet."
      columns={[
        text("Number", (c) => c.number),
        replicas.length > 1 && text(replicas.some((r) => r.site) ? "Site" : "Replica", (c) => c.replica),
        text("Started", (c) => c.started, { show: (c) => f.moment(c.started) }),
        text("State", (c) => (c.committed ? "committed" : "not committed")),
        number("Duration", (c) => c.duration_ms || undefined, f.latency),
        number("Size", (c) => c.bytes, f.bytes, { hint: "The changes since the checkpoint before." }),
        number("Retries", (c) => c.retries, f.count, { hint: "Earlier tries, each of which ended in a rollback.", optional: true }),
      ]}
    />
  );
}
