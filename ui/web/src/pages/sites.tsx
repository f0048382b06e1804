// SPDX-License-Identifier: Apache-2.0

// The pages of sites, as this site's gateway sees them: the map, the links, what crosses them and what was shed.

import type { PageProps } from ".";
import { useApi } from "../api";
import * as f from "../format";
import { useNameOf } from "../names";
import { Card, Facts, Head, Loaded, Note, Pill, Tile } from "../parts/basics";
import { Counted } from "../parts/lists";
import { Problems } from "../parts/problems";
import { linked, number, Table, text } from "../parts/table";
import { to } from "../route";
import type { BorderFlow, NamedStream, Overview, Part, Peer, Sites } from "../types";

const alone = "No gateway has run in this cluster, so it has no peers. Use “gust site init” and “gust gateway” to connect it to other sites.";

/** mostDrawn is the number of peers up to which the lines of a map can be told apart. */
const mostDrawn = 8;

export function SiteList() {
  return (
    <>
      <Head title="Sites" />
      <Problems answer={useApi<Overview>("overview")} only={(p) => !!p.site} />
      <Loaded answer={useApi<Sites>("sites")} gone={alone}>
        {(s) => (
          <>
            <Silent s={s} />
            <Card title="Map" tools={s.advice && <small>{s.advice.why}</small>}>
              {(s.peers?.length ?? 0) > mostDrawn ? <SiteTiles s={s} /> : <SiteMap s={s} />}
            </Card>
            <Peers s={s} rows={s.peers ?? []} />
            <Borders rows={s.flows ?? []} />
            <Parts rows={s.parts ?? []} />
            <Streams />
          </>
        )}
      </Loaded>
    </>
  );
}

export function Site({ query: { id = "" } }: PageProps) {
  const draw = (s: Sites) => {
    const own = id === s.site;
    const peers = s.peers?.filter((p) => own || p.name === id) ?? [];
    if (!own && peers.length === 0) return <Note>This site has no peer with that name.</Note>;
    const terms = s.terms?.[id];
    const facts = own
      ? {
          Gateway: s.stale ? "not reporting" : "up",
          "Last report": f.ago(s.time),
          Load: s.advice && `${f.compact(s.advice.cores)} cores`,
          Advice: s.advice?.why,
        }
      : {
          Gateway: peers[0].address ?? "no address; the peer connects to this site",
          "Connected to": peers[0].sees?.join(", "),
          "Runs our topologies": terms && (terms.run ? "yes" : "no"),
          "Our quota": terms?.workers ? f.plural(terms.workers, "worker") : undefined,
          "Free slots": terms?.free_slots,
          "Spare cores": terms && `${f.compact(terms.spare_cores)} at a price of ${terms.price}`,
          "Standby site": terms?.standby,
        };
    return (
      <>
        <Silent s={s} />
        <Card title={own ? "This site" : "Site summary"}>
          <Facts of={facts} />
        </Card>
        <Peers s={s} rows={peers} />
        <Borders rows={s.flows?.filter((flow) => own || flow.site === id) ?? []} />
        <Parts rows={s.parts?.filter((part) => part.site === id) ?? []} />
      </>
    );
  };
  return (
    <>
      <Head title={id || "Site"} above={[["Sites", "./sites"]]} />
      <Problems answer={useApi<Overview>("overview")} only={(p) => p.site === id} />
      <Loaded answer={useApi<Sites>("sites")} gone={alone}>
        {draw}
      </Loaded>
    </>
  );
}

const Silent = ({ s }: { s: Sites }) =>
  s.stale && <p class="banner bad">This site's gateway has stopped reporting. The data shown is from {f.moment(s.time)}.</p>;

function linkOf(s: Sites, p: Peer): [f.Tone, string] {
  if (s.stale) return ["plain", "unknown"];
  if (!p.up) return ["bad", p.rejects ? "rejects us" : "unreachable"];
  return s.flows?.some((flow) => flow.site === p.name && flow.blocked) ? ["warn", "blocked"] : ["good", "up"];
}

/** SiteTiles stands in for the map of a large federation. */
function SiteTiles({ s }: { s: Sites }) {
  return (
    <dl class="tiles">
      <Tile name={s.site} value={<Pill tone="plain">this site</Pill>} />
      {s.peers?.map((p) => (
        <Tile key={p.name} name={p.name} value={<Pill tone={linkOf(s, p)[0]}>{linkOf(s, p)[1]}</Pill>}>
          {p.up && f.latency(p.round_trip_ns / 1e6) + (p.via ? ` via ${p.via.join(", ")}` : "")}
        </Tile>
      ))}
    </dl>
  );
}

/** SiteMap has this site in the middle and its peers around it. Thin lines are links that peers have among themselves. */
function SiteMap({ s }: { s: Sites }) {
  const peers = s.peers ?? [];
  const [rx, ry] = [Math.max(300, peers.length * 34), Math.max(130, peers.length * 18)];
  const turn = peers.length === 2 ? [-0.07, 0.57] : peers.map((_, i) => i / peers.length);
  const at = new Map(
    peers.map((p, i) => [p.name, { x: rx * Math.cos(2 * Math.PI * turn[i]), y: ry * Math.sin(2 * Math.PI * turn[i]) * (peers.length === 2 ? 2 : 1) }]),
  );
  const middle = { x: 0, y: 0 };
  const points = [middle, ...at.values()];
  const [xs, ys] = [points.map((p) => p.x), points.map((p) => p.y)];
  const [left, top] = [Math.min(...xs) - 90, Math.min(...ys) - 50];
  const [width, height] = [Math.max(...xs) + 90 - left, Math.max(...ys) + 50 - top];
  const line = (a = middle, b = middle) => `M${a.x},${a.y}L${b.x},${b.y}`;
  const node = (name: string, tone: string, words: string, { x, y } = middle) => (
    <a href={to.site(name)} class={`node ${tone}`}>
      <rect class="box" x={x - 68} y={y - 28} width={136} height={56} rx={10} />
      <text x={x} y={y - 4} class="name middle">
        {f.clip(name, 14)}
      </text>
      <text x={x} y={y + 15} class="toned middle">
        {words}
      </text>
    </a>
  );
  return (
    <div class="scroll drawing">
      <svg
        viewBox={`${left} ${top} ${width} ${height}`}
        style={{ maxWidth: `${width}px`, minWidth: `${width * 0.6}px` }}
        role="group"
        aria-label="Sites and links"
      >
        {peers.flatMap((p) =>
          (p.up && p.sees ? p.sees : []).map((other) => at.has(other) && <path class="edge rule" d={line(at.get(p.name), at.get(other))} />),
        )}
        {peers.map((p) => {
          const [from, end] = [at.get(p.via?.at(-1) ?? "") ?? middle, at.get(p.name)!];
          return (
            <>
              <path class={`edge ${linkOf(s, p)[0]} ${p.up ? "" : "far"}`} stroke-width={4} d={line(from, end)} />
              {p.up && (
                <g class="label" transform={`translate(${(from.x + end.x) / 2},${(from.y + end.y) / 2})`}>
                  <rect x={-31} y={-9} width={62} height={18} rx={9} />
                  <text y={4}>{f.latency(p.round_trip_ns / 1e6)}</text>
                </g>
              )}
            </>
          );
        })}
        {node(s.site, "accent", "this site")}
        {peers.map((p) => node(p.name, ...linkOf(s, p), at.get(p.name)))}
      </svg>
    </div>
  );
}

function Peers({ s, rows }: { s: Sites; rows: Peer[] }) {
  return (
    <Table<Peer>
      title="Links"
      rows={rows}
      columns={[
        linked(
          "Site",
          (p) => p.name,
          (p) => to.site(p.name),
        ),
        text("Link", (p) => linkOf(s, p)[1], { show: (p) => <Pill tone={linkOf(s, p)[0]}>{linkOf(s, p)[1]}</Pill> }),
        number("Since", (p) => p.since, f.ago),
        text("Gateway", (p) => p.address),
        text("Via", (p) => p.via?.join(", "), { optional: true }),
        number("Round trip", (p) => (p.up ? p.round_trip_ns / 1e6 : undefined), f.latency),
        number("Sent", (p) => p.sent_bytes, f.bytes),
        number("Received", (p) => p.received_bytes, f.bytes),
        text("Reason", (p) => p.why, { kind: "prose", optional: true }),
      ]}
    />
  );
}

function useTopologyColumn() {
  const nameOf = useNameOf();
  return linked<{ topology: string }>(
    "Topology",
    (row) => nameOf(row.topology),
    (row) => to.topology(row.topology),
  );
}

const siteColumn = linked<{ site: string }>(
  "Site",
  (row) => row.site,
  (row) => to.site(row.site),
);

export function Borders({ rows }: { rows: BorderFlow[] }) {
  const shed = (flow: BorderFlow) => Object.entries(flow.shed ?? {});
  return (
    <Table<BorderFlow>
      title="Tuples across borders"
      rows={rows}
      columns={[
        useTopologyColumn(),
        siteColumn,
        text("Flow", (b) => (b.blocked ? "blocked" : "open"), { show: (b) => (b.blocked ? <Pill tone="warn">blocked</Pill> : <Pill tone="good">open</Pill>) }),
        number("Sent", (b) => b.sent),
        number("Received", (b) => b.received),
        number("Waiting", (b) => b.waiting_bytes, f.bytes, { hint: "In the buffer, not yet processed by the other site." }),
        number("Redelivered", (b) => b.repeated),
        number("Dropped", (b) => b.dropped, f.count, { hint: "Tuples that did not fit in the buffer and were not acked." }),
        number("Abandoned", (b) => b.abandoned, f.count, { hint: "Tuples discarded after failing gust.topology.border.failures times." }),
        number("Shed", (b) => shed(b).reduce((sum, [, n]) => sum + n, 0), f.count, {
          hint: "Tuples acked and deliberately discarded under overload (gust.shed).",
        }),
        text(
          "Shed by stream",
          (b) =>
            shed(b)
              .map(([stream, n]) => `${stream}: ${f.count(n)}`)
              .join("\n"),
          { kind: "prose", optional: true },
        ),
        text("Reason", (b) => b.why, { kind: "prose", optional: true }),
      ]}
    />
  );
}

export function Parts({ rows, empty }: { rows: Part[]; empty?: string }) {
  return (
    <Table<Part>
      title="Tasks by site"
      rows={rows}
      empty={empty ?? "There are no multi-site topologies."}
      columns={[
        useTopologyColumn(),
        siteColumn,
        text("Home site", (p) => p.home),
        text("Tasks", (p) => Object.keys(p.tasks ?? {}).join(" "), {
          kind: "prose",
          show: (p) => <Counted of={p.tasks} href={(id) => to.component(p.topology, id)} />,
        }),
        text("Note", (p) => p.refused ?? p.why ?? (p.stale ? "the site is unreachable; this is its last report" : ""), { kind: "prose", optional: true }),
      ]}
    />
  );
}

function Streams() {
  const rows = useApi<{ streams: NamedStream[] | null }>("streams").data?.streams;
  if (!rows?.length) return null;
  return (
    <Table<NamedStream>
      title="Named streams"
      rows={rows}
      columns={[
        text("Name", (s) => s.name),
        number("Published", (s) => s.published),
        number("Retained", (s) => s.retained),
        number("Sent", (s) => s.sent),
        number("Shed", (s) => s.shed),
        number("Missed", (s) => s.missed),
        number("Subscribers", (s) => s.subscribers?.length ?? 0),
        text("Granted to", (s) => s.grants?.map((g) => g.site).join(", ")),
        text("Error", (s) => s.fault, { kind: "prose", optional: true }),
      ]}
    />
  );
}
