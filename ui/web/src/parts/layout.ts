// SPDX-License-Identifier: Apache-2.0

// Where the boxes and the labels of a dataflow go. Nodes are numbers from 0: dagre keeps names in objects, where one called "constructor" would do harm.

import dagre from "@dagrejs/dagre";

export const box = { width: 164, height: 80 };
export const label = { width: 58, height: 32 };
const gap = { node: 34, rank: 44, label: 4, margin: 20 };
/** Beyond so many nodes and edges dagre would hold the page up for seconds: it makes a node of each rank that an edge crosses. */
const mostForDagre = 250;

export interface Point {
  x: number;
  y: number;
}

export type Ends = [from: number, to: number];

type Frame = Point & { width: number; height: number };

export interface Layout {
  width: number;
  height: number;
  /** nodes are the middles of boxes. */
  nodes: Point[];
  /** frames has the middle and the size of each group. It is empty for a large graph. */
  frames: Frame[];
  /** An edge is the middle of its label, and the path of SVG. */
  edges: (Point & { path: string })[];
}

type Placed = Omit<Layout, "edges"> & { edges: (Point & { points: Point[] })[] };

/** place lets the flow run to the right, or `down`. It keeps the nodes of each group together. */
export function place(nodes: number, ends: Ends[], down: boolean, groups: number[][]): Layout {
  const placed = nodes + ends.length > mostForDagre ? inRanks(nodes, ends, down) : byDagre(nodes, ends, down, groups);
  const edges = placed.edges.map(({ x, y, points }, i) => ({ x, y, path: curve(placed.nodes[ends[i][0]], points, placed.nodes[ends[i][1]], down) }));
  return { ...placed, edges };
}

function byDagre(nodes: number, ends: Ends[], down: boolean, groups: number[][]): Placed {
  const g = new dagre.graphlib.Graph({ multigraph: true, compound: groups.length > 0 });
  g.setGraph({ rankdir: down ? "TB" : "LR", nodesep: gap.node, ranksep: gap.rank, edgesep: 14, marginx: 16, marginy: gap.margin });
  const keys = Array.from({ length: nodes }, (_, i) => `n${i}`);
  keys.forEach((key) => g.setNode(key, { ...box }));
  groups.forEach((members, i) => {
    g.setNode(`g${i}`, {});
    members.forEach((node) => g.setParent(keys[node], `g${i}`));
  });
  const edges = ends.map(([from, to], i) => ({ v: keys[from], w: keys[to], name: `e${i}` }));
  edges.forEach((edge) => g.setEdge(edge, { ...label, labelpos: "c" }));
  dagre.layout(g);
  const { width, height } = g.graph() as Placed;
  const frames = groups.map((_, i) => g.node(`g${i}`) as Frame);
  return { width, height, frames, nodes: keys.map((key) => g.node(key) as Point), edges: edges.map((edge) => g.edge(edge) as Placed["edges"][number]) };
}

/** ranksOf puts each node behind all that feed it. Where all that are left wait for a circle, one goes ahead that a placed one feeds. */
function ranksOf(nodes: number, ends: Ends[]): number[][] {
  const left = new Set(Array(nodes).keys());
  const ranks = [];
  while (left.size) {
    const waiting = new Set(ends.filter(([from, to]) => from !== to && left.has(from)).map(([, to]) => to));
    const ready = [...left].filter((node) => !waiting.has(node));
    const entry = () => ends.find(([from, to]) => !left.has(from) && left.has(to))?.[1] ?? [...left][0];
    ranks.push(ready.length ? ready : [entry()]);
    ranks.at(-1)!.forEach((node) => left.delete(node));
  }
  return ranks;
}

/** inRanks puts a node level with those that feed it, and the labels of its inputs before it. Long edges pass behind other boxes. */
function inRanks(count: number, ends: Ends[], down: boolean): Placed {
  const [along, across] = down ? (["height", "width"] as const) : (["width", "height"] as const);
  const point = (a: number, b: number) => (down ? { x: b, y: a } : { x: a, y: b });
  const inputs = Map.groupBy(ends.keys(), (edge) => ends[edge][1]);
  const step = box[along] + label[along] + 3 * gap.rank;
  const level: number[] = [];
  const nodes: Point[] = [];
  const labels: Point[] = [];
  const ranks = ranksOf(count, ends);
  const room = (node: number) => Math.max(box[across] + gap.node, (inputs.get(node)?.length ?? 0) * (label[across] + gap.label));
  const breadths = ranks.map((rank) => rank.reduce((sum, node) => sum + room(node), 0));
  const breadth = Math.max(...breadths) + 2 * gap.margin;
  const source = (edge: number) => level[ends[edge][0]] ?? breadth / 2;
  const lead = gap.margin + box[along] / 2 + (ranks[0].some((node) => inputs.has(node)) ? step - box[along] : 0);
  ranks.forEach((rank, depth) => {
    const wish = new Map(rank.map((node) => [node, inputs.get(node)?.reduce((mean, edge, _, all) => mean + source(edge) / all.length, 0) ?? 0]));
    let next = (breadth - breadths[depth]) / 2;
    for (const node of rank.sort((a, b) => wish.get(a)! - wish.get(b)!)) {
      const at = lead + depth * step;
      level[node] = next + room(node) / 2;
      next += room(node);
      nodes[node] = point(at, level[node]);
      const own = inputs.get(node)?.sort((a, b) => source(a) - source(b)) ?? [];
      own.forEach((edge, i) => {
        labels[edge] = point(at - (box[along] + label[along] + gap.rank) / 2, level[node] + (i - (own.length - 1) / 2) * (label[across] + gap.label));
      });
    }
  });
  const size = point(lead + (ranks.length - 1) * step + box[along] / 2 + gap.margin, breadth);
  return {
    width: size.x,
    height: size.y,
    frames: [],
    nodes,
    edges: ends.map(([from, to], i) => ({ ...labels[i], points: [nodes[from], labels[i], nodes[to]] })),
  };
}

/** curve leaves and enters boxes at the sides that face the flow. An edge that runs backwards keeps the points that it was given. */
function curve(from: Point, given: Point[], to: Point, down: boolean): string {
  const [along, half] = down ? (["y", box.height / 2] as const) : (["x", box.width / 2] as const);
  if (to[along] <= from[along]) return "M" + given.map((p) => `${p.x},${p.y}`).join("L");
  const between = given.slice(1, -1).filter((p) => p[along] > from[along] + half && p[along] < to[along] - half);
  const points = [{ ...from, [along]: from[along] + half }, ...between, { ...to, [along]: to[along] - half }];
  const bends = points.slice(1).map((b, i) => {
    const a = points[i];
    const middle = (a[along] + b[along]) / 2;
    return down ? `C${a.x},${middle} ${b.x},${middle} ${b.x},${b.y}` : `C${middle},${a.y} ${middle},${b.y} ${b.x},${b.y}`;
  });
  return `M${points[0].x},${points[0].y}${bends.join("")}`;
}
