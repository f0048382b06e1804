// SPDX-License-Identifier: Apache-2.0

// The versions of a topology, and the rollback to one of them.

import { act, api, useApi } from "../api";
import { moment, type Tone } from "../format";
import type { Trial, Version, Versions } from "../types";
import { Loaded, Pill, Status } from "./basics";
import { Action } from "./dialog";
import { number, Table, text } from "./table";

const tones: Record<string, Tone> = { running: "good", replaced: "plain", failed: "bad", abandoned: "bad" };

/** TopologyStatus is not green while a version is on trial or has failed. */
export function TopologyStatus({ status, trial }: { status: string; trial?: Trial }) {
  if (!trial?.update || status === "KILLED") return <Status status={status} />;
  return <Pill tone={trial.update === "failed" ? "bad" : "warn"}>update {trial.update}</Pill>;
}

export function VersionTable({ id }: { id: string }) {
  const action = (h: Versions, v: Version) => {
    const run = (to?: number) => act(api`topology/${id}/rollback`, { to });
    if (v.number < h.current) {
      return (
        <Action label="Roll back" danger question={`Return ${h.topology} to version ${v.number}?`} done="The rollback has begun." run={() => run(v.number)}>
          <p>Its code and configuration replace the running version, under a new id. Keyed state is not rolled back.</p>
        </Action>
      );
    }
    return (
      v.number > h.current &&
      v.kind === "update" &&
      v.status !== "abandoned" && (
        <Action label="Cancel update" question={`Cancel the update of ${h.topology}?`} done="The update is cancelled." run={() => run()}>
          <p>Version {h.current} keeps running.</p>
        </Action>
      )
    );
  };
  return (
    <Loaded answer={useApi<Versions>(api`topology/${id}/versions`)}>
      {(h) => (
        <Table<Version>
          title="Versions"
          rows={[...h.versions].reverse()}
          columns={[
            number("Version", (v) => v.number),
            text("Status", (v) => v.status, { show: (v) => <Pill tone={tones[v.status] ?? "warn"}>{v.status}</Pill> }),
            h.versions.length > 1 && text("Actions", () => "", { show: (v) => action(h, v) }),
            text("Time", (v) => v.time, { show: (v) => moment(v.time) }),
            text("By", (v) => v.by, { optional: true }),
            text("Kind", (v) => (v.restores ? `${v.kind} to ${v.restores}` : v.kind)),
            text("Changes", (v) => v.changes?.join("; "), { kind: "prose", optional: true, show: (v) => <Changes all={v.changes ?? []} /> }),
            text("Reason", (v) => v.why, { kind: "prose", optional: true }),
          ]}
        />
      )}
    </Loaded>
  );
}

/** Changes folds a long list, which would fill a phone's screen. */
function Changes({ all }: { all: string[] }) {
  const lines = all.map((change) => <div>{change}</div>);
  if (all.length <= 3) return <>{lines}</>;
  return (
    <details>
      <summary>{all.length} changes</summary>
      {lines}
    </details>
  );
}
