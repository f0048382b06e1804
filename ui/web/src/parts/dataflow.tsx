// SPDX-License-Identifier: Apache-2.0

// Draws a running topology. It is loaded lazily, with dagre, which places the boxes anew only when the graph's shape changes.

import dagre from "@dagrejs/dagre";
import { useMemo } from "preact/hooks";
import * as f from "../format";
import { to } from "../route";
import type { FlowEdge, FlowNode, Graph } from "../types";

const box = { width: 164, height: 80 };
/** An error marks its component for so many milliseconds. */
const errorShown = 5 * 60_000;

interface Point {
  x: number;
  y: number;
}

/** place names nodes by their index: dagre keeps them in objects, where a component called "constructor" would do harm. */
function place({ components, edges }: Graph, down: boolean) {
  const g = new dagre.graphlib.Graph({ multigraph: true });
  g.setGraph({ rankdir: down ? "TB" : "LR", nodesep: 34, ranksep: 44, edgesep: 14, marginx: 16, marginy: 20 });
  const keys = new Map(components.map((c, i) => [c.id, `n${i}`]));
  keys.forEach((key) => g.setNode(key, { ...box }));
  const ends = edges.map((e, i) => ({ v: keys.get(e.from)!, w: keys.get(e.to)!, name: `e${i}` }));
  ends.forEach((end) => g.setEdge(end, { width: 58, height: 32, labelpos: "c" }));
  dagre.layout(g);
  const nodes = [...keys.values()].map((key) => g.node(key) as Point);
  const size = g.graph() as { width: number; height: number };
  return {
    width: size.width,
    height: size.height,
    nodes,
    edges: ends.map((end) => ({ ...(g.edge(end) as Point & { points: Point[] }), from: g.node(end.v) as Point, to: g.node(end.w) as Point })),
  };
}

/** curve leaves and enters boxes at the sides that face the flow. An edge that runs backwards keeps the points that dagre gave it. */
function curve(edge: ReturnType<typeof place>["edges"][number], down: boolean): string {
  const [along, half] = down ? (["y", box.height / 2] as const) : (["x", box.width / 2] as const);
  if (edge.to[along] <= edge.from[along]) return "M" + edge.points.map((p) => `${p.x},${p.y}`).join("L");
  const between = edge.points.slice(1, -1).filter((p) => p[along] > edge.from[along] + half && p[along] < edge.to[along] - half);
  const points = [{ ...edge.from, [along]: edge.from[along] + half }, ...between, { ...edge.to, [along]: edge.to[along] - half }];
  const bends = points.slice(1).map((b, i) => {
    const a = points[i];
    const middle = (a[along] + b[along]) / 2;
    return down ? `C${a.x},${middle} ${b.x},${middle} ${b.x},${b.y}` : `C${middle},${a.y} ${middle},${b.y} ${b.x},${b.y}`;
  });
  return `M${points[0].x},${points[0].y}${bends.join("")}`;
}

export function Dataflow({ topology, graph }: { topology: string; graph: Graph }) {
  const { components } = graph;
  const ids = new Set(components.map((c) => c.id));
  const edges = graph.edges.filter((e) => ids.has(e.from) && ids.has(e.to));
  const down = innerWidth < 700;
  const shape = JSON.stringify([[...ids], edges.map((e) => [e.from, e.to]), down]);
  const layout = useMemo(() => place({ components, edges }, down), [shape]);
  const most = Math.max(1, ...edges.map((e) => e.rate));
  if (components.length === 0) return null;
  return (
    <>
      <div class="scroll drawing">
        <svg
          viewBox={`0 0 ${layout.width} ${layout.height}`}
          style={{ maxWidth: `${layout.width * 1.1}px`, minWidth: `${layout.width * 0.7}px` }}
          role="group"
          aria-label="Components and streams"
        >
          {edges.map((e, i) => (
            <path class={`edge ${edgeTone(e)} ${e.crosses_sites ? "far" : ""}`} d={curve(layout.edges[i], down)} stroke-width={1.5 + (18 * e.rate) / most}>
              <title>{describeEdge(e)}</title>
            </path>
          ))}
          {edges.map((e, i) => (
            <g class="label" transform={`translate(${layout.edges[i].x},${layout.edges[i].y})`}>
              <title>{describeEdge(e)}</title>
              <rect x={-29} y={-16} width={58} height={32} rx={7} />
              <text y={-2}>{f.rate(e.rate)}</text>
              <text y={10} class="minor">
                {f.clip(e.stream === "default" ? e.grouping.replace("_or_shuffle", "") : e.stream, 9)}
              </text>
            </g>
          ))}
          {components.map((c, i) => (
            <Node key={c.id} c={c} at={layout.nodes[i]} href={to.component(topology, c.id)} />
          ))}
        </svg>
      </div>
      <p class="legend under">
        <span>
          <i class="good" /> capacity under 70%
        </span>
        <span>
          <i class="warn" /> under 90%
        </span>
        <span>
          <i class="bad" /> above
        </span>
        <span>
          <i class="band accent" /> as wide as its rate
        </span>
        <span>
          <i class="band warn" /> back-pressure
        </span>
        <span>
          <i class="band bad" /> failures
        </span>
        {edges.some((e) => e.crosses_sites) && <span>dashed: between sites</span>}
      </p>
    </>
  );
}

const edgeTone = (e: FlowEdge) => (e.back_pressure ? "warn" : e.failed > 0 ? "bad" : "accent");

function describeEdge(e: FlowEdge): string {
  const grouping = e.grouping + (e.fields ? ` (${e.fields.join(", ")})` : "");
  const trouble = (e.failed ? `, ${f.rate(e.failed)} fail` : "") + (e.back_pressure ? ", held up by back-pressure" : "");
  return `${e.from} to ${e.to}, stream ${e.stream}, ${grouping}: ${f.rate(e.rate)}${trouble}`;
}

function Node({ c, at, href }: { c: FlowNode; at: Point; href: string }) {
  const bolt = c.kind === "bolt";
  const erred = c.error && Date.now() - c.error.time < errorShown;
  const flags = [c.silent > 0 && `${c.silent} silent`, c.back_pressure && "back-pressure", c.failed > 0 && `${f.rate(c.failed)} fail`, erred && "errors"];
  const flag = f.clip(flags.filter(Boolean).join(" · "), 28);
  const tone = c.silent >= c.executors ? "plain" : bolt ? f.capacityTone(c.capacity) : "accent";
  const numbers = `${f.rate(bolt ? c.executed : c.emitted)} · ${f.latency(c.latency_ms)}`;
  const words = [`${c.kind} ${c.id}`, f.plural(c.executors, "executor"), numbers, bolt && `capacity ${f.percent(c.capacity)}`, ...flags].filter(Boolean);
  const bar = box.width - 64;
  return (
    <a href={href} class={`node ${tone}`}>
      <title>{[...words, erred && f.clip(c.error!.text, 200)].filter(Boolean).join("\n")}</title>
      <g transform={`translate(${at.x - box.width / 2},${at.y - box.height / 2})`}>
        <rect class="box" {...box} rx={10} />
        <text x={12} y={24} class="name">
          {f.clip(c.id, 14)}
        </text>
        <text x={box.width - 12} y={24} class="minor right">
          ×{c.executors}
        </text>
        <text x={12} y={45}>
          {numbers}
        </text>
        {bolt ? (
          <>
            <rect class="track" x={12} y={60} width={bar} height={6} rx={3} />
            <rect class="fill" x={12} y={60} width={bar * Math.min(1, c.capacity)} height={6} rx={3} />
            <text x={box.width - 12} y={67} class="right toned">
              {f.percent(c.capacity)}
            </text>
          </>
        ) : (
          <text x={12} y={67} class="toned">
            spout
          </text>
        )}
        {c.sites && (
          <text x={box.width / 2} y={box.height + 14} class="minor middle">
            in {f.clip(c.sites.join(", "), 24)}
          </text>
        )}
        {flag && (
          <g class={`flag ${c.back_pressure && !c.silent ? "warn" : "bad"}`}>
            <rect x={8} y={-10} width={flag.length * 5.6 + 16} height={18} rx={9} />
            <text x={16 + flag.length * 2.8} y={3} class="middle">
              {flag}
            </text>
          </g>
        )}
      </g>
    </a>
  );
}
