// SPDX-License-Identifier: Apache-2.0

// Drained machines, and the buttons that drain one and bring it back.

import { act, useApi } from "../api";
import { moment } from "../format";
import type { Drain, Machines } from "../types";
import { Pill } from "./basics";
import { Action } from "./dialog";
import { number, Table, text } from "./table";

/** useMachines returns nothing under Storm's Nimbus or an older gust's. */
export const useMachines = () => useApi<Machines>("machines").data;

export const drainStatus = (d?: Drain) => d && (d.done ? "drained" : d.stuck ? "cannot drain" : "draining");

export const DrainPill = ({ of }: { of?: Drain }) => (of ? <Pill tone={of.stuck ? "bad" : of.done ? "plain" : "warn"}>{drainStatus(of)}</Pill> : null);

const Undo = ({ host }: { host: string }) => (
  <Action label="Undo drain" question={`Bring ${host} back?`} done={`${host} gets work again.`} run={() => act("machines/drain", { host, undo: true })}>
    <p>It can get new workers and replicas. Running workers move there only in a rebalance.</p>
  </Action>
);

/** DrainButton takes a host name or a supervisor's id. */
export function DrainButton({ host }: { host: string }) {
  const machines = useMachines();
  if (!machines || machines.drains.some((d) => d.host === host)) return null;
  return (
    <Action label="Drain" danger question={`Drain ${host}?`} done="The drain has begun." run={() => act("machines/drain", { host })}>
      <p>Its workers and its replicas of keyed state move to other machines, and it gets no new work until the drain is undone.</p>
    </Action>
  );
}

/** Drains lists the drains of these host names and supervisor ids, or else all. */
export function Drains({ only }: { only?: string[] }) {
  const rows = useMachines()?.drains.filter((d) => !only || only.includes(d.host)) ?? [];
  if (rows.length === 0) return null;
  return (
    <Table<Drain>
      title="Drains"
      rows={rows}
      columns={[
        text("Machine", (d) => d.host),
        text("Status", drainStatus, { show: (d) => <DrainPill of={d} /> }),
        text("Since", (d) => d.since, { show: (d) => d.since && moment(d.since) }),
        text("By", (d) => d.by, { optional: true }),
        number("Workers left", (d) => d.workers),
        number("States left", (d) => d.states),
        number("Unused states", (d) => d.idle_states, undefined, { optional: true }),
        text("Obstacles", (d) => d.obstacles?.join("; "), { kind: "prose", optional: true }),
        text("Actions", () => "", { show: (d) => <Undo host={d.host} /> }),
      ]}
    />
  );
}
