// SPDX-License-Identifier: Apache-2.0

// How far a topology's Kafka spouts are behind. A topology without any, or a cluster that does not ask Kafka, shows nothing.

import { api, useApi } from "../api";
import { count } from "../format";
import { to } from "../route";
import type { SpoutLag } from "../types";
import { linked, number, Table, text } from "./table";

export function Lags({ topology }: { topology: string }) {
  const answer = useApi<Record<string, SpoutLag>>(api`topology/${topology}/lag`);
  const spouts = Object.values(answer.data ?? {});
  const rows = spouts.flatMap(({ spoutId, spoutLagResult = {} }) =>
    Object.entries(spoutLagResult).flatMap(([topic, partitions]) =>
      Object.entries(partitions).map(([partition, offsets]) => ({ spoutId, topic, partition: Number(partition), ...offsets })),
    ),
  );
  const failed = spouts.filter((spout) => spout.errorInfo);
  const id = linked<{ spoutId: string }>(
    "Id",
    (row) => row.spoutId,
    (row) => to.component(topology, row.spoutId),
  );
  return (
    <>
      {spouts.length > failed.length && (
        <Table<(typeof rows)[number]>
          title="Kafka spouts lag"
          empty="None of the spouts' topics exists."
          tools={rows.length > 0 && <small>{count(rows.reduce((sum, row) => sum + row.lag, 0))} in all</small>}
          rows={rows}
          columns={[
            id,
            text("Topic", (row) => row.topic),
            number("Partition", (row) => row.partition),
            number("Latest offset", (row) => row.logHeadOffset),
            number(
              "Spout committed offset",
              (row) => row.consumerCommittedOffset,
              (n) => (n === -1 ? "none yet" : count(n)),
            ),
            number("Lag", (row) => row.lag),
          ]}
        />
      )}
      {failed.length > 0 && (
        <Table<SpoutLag>
          title="Spouts lag errors"
          rows={failed}
          columns={[id, text("Type", (l) => l.spoutType), text("Message", (l) => l.errorInfo, { kind: "prose" })]}
        />
      )}
    </>
  );
}
