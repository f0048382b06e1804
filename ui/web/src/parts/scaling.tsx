// SPDX-License-Identifier: Apache-2.0

// The advice on the parallelism of bolts, and the settings of autoscaling.

import { act, api } from "../api";
import * as f from "../format";
import { to } from "../route";
import type { Scaling } from "../types";
import { Action, NumberField } from "./dialog";
import { linked, number, Table, text } from "./table";

export function ScalingTable({ topology, rows }: { topology: string; rows?: Scaling[] }) {
  if (!rows?.length) return null;
  const actions = ({ component, executors, bounds }: Scaling) => {
    const set = (body: object) => act(api`topology/${topology}/component/${component}/autoscale`, body);
    return (
      <div class="row">
        <Action
          label="Autoscale"
          question={`Let Nimbus scale ${component}?`}
          done="Autoscaling is on."
          run={(field) => set({ min: Number(field("min")), max: Number(field("max")), target: Number(field("target")) / 100 })}
        >
          <p>Each step is a rebalance, or an update if the bolt needs more tasks. Both restart workers.</p>
          <NumberField label="Minimum" hint="executors" name="min" value={bounds?.min ?? 1} min={1} max={1024} />
          <NumberField label="Maximum" hint="executors" name="max" value={bounds?.max ?? executors} min={1} max={1024} />
          <NumberField label="Target" hint="percent busy" name="target" value={Math.round(100 * (bounds?.target ?? 0.7))} min={10} max={80} />
        </Action>
        {bounds && (
          <Action label="Stop autoscaling" question={`Stop scaling ${component}?`} done="Autoscaling is off." run={() => set({ off: true })}>
            <p>It keeps its present number of executors.</p>
          </Action>
        )}
      </div>
    );
  };
  return (
    <Table<Scaling>
      title="Scaling"
      rows={rows}
      columns={[
        linked(
          "Bolt",
          (s) => s.component,
          (s) => to.component(topology, s.component),
        ),
        number("Executors", (s) => s.executors),
        number("Advised", (s) => s.advised || undefined),
        number("Per busy second", (s) => s.per_busy_second || undefined, f.compact, { hint: "The tuples that one executor takes in a second of work." }),
        text("Autoscaling", (s) => (s.bounds ? `${s.bounds.min} to ${s.bounds.max}` : "off")),
        text("Reason", (s) => s.why, { kind: "prose" }),
        text("Actions", () => "", { show: actions }),
      ]}
    />
  );
}
