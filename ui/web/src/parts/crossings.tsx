// The edges between the sites of a dataflow.

import * as f from "../format";
import { to } from "../route";
import type { Crossing } from "../types";
import { Pill } from "./basics";
import { linked, number, Table, text } from "./table";

const tones = new Map<string, f.Tone>([
  ["connected", "good"],
  ["unreachable", "warn"],
  ["halted", "bad"],
]);

export function Crossings({ topology, rows }: { topology: string; rows: Crossing[] }) {
  return (
    <Table<Crossing>
      title="Edges between sites"
      rows={rows}
      empty="No worker has reported yet."
      columns={[
        text("From", (c) => c.from),
        text("To", (c) => c.to),
        linked(
          "Operator",
          (c) => c.operator,
          (c) => to.component(topology, c.operator),
        ),
        text("Carries", (c) => (c.combined ? "partial results" : "records")),
        text("State", (c) => c.state, {
          show: (c) => (
            <>
              <Pill tone={tones.get(c.state) ?? "plain"}>{c.state}</Pill> {c.full && <Pill tone="warn">full</Pill>}
            </>
          ),
        }),
        number("Delivered", (c) => c.bytes, f.bytes, { hint: "Since the job first started, before any compression." }),
        number("Rate", (c) => c.byte_rate, f.bytes, { show: (c) => `${f.bytes(Math.round(c.byte_rate))}/s` }),
        number("Backlog", (c) => c.backlog_bytes, f.bytes, { hint: "What the receiving site has not committed yet." }),
        number("Records", (c) => c.backlog_records, f.count, { hint: "The records or partial results in the backlog." }),
        number("Lag", (c) => c.lag_ms, f.lag, { hint: "How far the event time that has arrived is behind the clock." }),
        text("Event time", (c) => (c.holding ? `held back by ${c.from}` : ""), { optional: true }),
        text("Reason", (c) => c.reason, { kind: "prose", optional: true }),
      ]}
    />
  );
}
