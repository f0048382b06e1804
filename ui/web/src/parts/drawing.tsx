// SPDX-License-Identifier: Apache-2.0

// Boxes and the streams between them, for a running topology and for a Flux file. They are placed anew only when the graph's shape changes.

import { useMemo, useState } from "preact/hooks";
import { clip } from "../format";
import type { Children } from "./basics";
import { box, label, place, type Ends } from "./layout";
import { Viewport } from "./viewport";

export interface Box {
  id: string;
  /** Boxes with the same group are drawn within one frame, which has it as its title. */
  group?: string;
  /** draw gets the transform that leads to the box's top left corner. */
  draw: (transform: string) => Children;
}

export interface Line {
  from: string;
  to: string;
  stream: string;
  /** look has classes of the style sheet; width is in pixels. */
  look: string;
  width: number;
  title: string;
  label: [main: string, minor: string];
}

/** Drawing leaves out a line whose ends are not among the boxes. */
export function Drawing({ boxes, legend, ...p }: { boxes: Box[]; lines: Line[]; legend?: Children }) {
  const index = new Map(boxes.map((b, i) => [b.id, i]));
  const lines = p.lines.filter((l) => index.has(l.from) && index.has(l.to));
  const ends = lines.map((l): Ends => [index.get(l.from)!, index.get(l.to)!]);
  const down = innerWidth < 700;
  const titles = [...new Set(boxes.flatMap((b) => b.group ?? []))];
  const groups = titles.map((title) => boxes.flatMap((b, i) => (b.group === title ? [i] : [])));
  const layout = useMemo(() => place(boxes.length, ends, down, groups), [JSON.stringify([boxes.length, ends, down, groups])]);
  const streams = [...new Set(lines.map((l) => l.stream))].sort();
  const [chosen, choose] = useState("");
  const shown = lines.map((l, i) => ({ ...l, ...layout.edges[i] })).filter((l) => l.stream === chosen || !streams.includes(chosen));
  if (boxes.length === 0) return null;
  const start = layout.nodes.reduce((first, n) => ((down ? n.y < first.y : n.x < first.x) ? n : first));
  const tools = (
    <>
      {legend}
      {streams.length > 1 && (
        <select aria-label="Streams to draw" onChange={(e) => choose(e.currentTarget.value)}>
          <option value="">All streams</option>
          {streams.map((name) => (
            <option value={name} selected={name === chosen}>
              {name}
            </option>
          ))}
        </select>
      )}
    </>
  );
  return (
    <Viewport width={layout.width} height={layout.height} start={start} tools={tools}>
      {layout.frames.map((frame, i) => (
        <g class="frame" transform={`translate(${frame.x - frame.width / 2},${frame.y - frame.height / 2})`}>
          <title>{titles[i]}</title>
          <rect width={frame.width} height={frame.height} rx={14} />
          <text x={12} y={15} class="minor">
            {clip(titles[i], Math.floor(frame.width / 8))}
          </text>
        </g>
      ))}
      {shown.map((l) => (
        <path class={`edge ${l.look}`} d={l.path} stroke-width={l.width}>
          <title>{l.title}</title>
        </path>
      ))}
      {shown.map((l) => (
        <g class="label" transform={`translate(${l.x},${l.y})`}>
          <title>{l.title}</title>
          <rect x={-label.width / 2} y={-label.height / 2} {...label} rx={7} />
          <text y={-2}>{l.label[0]}</text>
          <text y={10} class="minor">
            {l.label[1]}
          </text>
        </g>
      ))}
      <g>{boxes.map((b, i) => b.draw(`translate(${layout.nodes[i].x - box.width / 2},${layout.nodes[i].y - box.height / 2})`))}</g>
    </Viewport>
  );
}
