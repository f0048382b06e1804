// SPDX-License-Identifier: Apache-2.0

// The last hour of a topology or a component. It is loaded lazily, with uPlot.

import { useEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import { api, useApi } from "../api";
import * as f from "../format";
import { search } from "../route";
import { dark } from "../theme";
import type { Flow, History, Version, Versions } from "../types";
import { Card, Note } from "./basics";

/** A Line's tone is the class that colours it. */
type Line = [series: string, tone: string];

/** With `stages`, the topology is a dataflow, which has neither acks nor latencies. */
export function Charts({ topology, component, kind, stages }: { topology: string; component?: string; kind?: string; stages?: boolean }) {
  const history = useApi<History>(api`topology/${topology}/history` + search({ component })).data;
  const updated = !!useApi<Flow>(api`topology/${topology}/flow`).data?.version;
  const versions = useApi<Versions>(updated ? api`topology/${topology}/versions` : null).data;
  const marks = versions?.versions.filter((v) => v.kind !== "submit" && v.number <= versions.current && v.status !== "abandoned") ?? [];
  if (!history) return null;
  if (stages)
    return (
      <div class="columns">
        <Chart title="Throughput" history={history} marks={marks} lines={[["emitted", "accent"]]} format={f.rate} />
        {kind !== "spout" && (
          <Chart title="Busiest keyed or sink task" history={history} marks={marks} lines={[["capacity", "accent"]]} format={f.percent} top={1} />
        )}
      </div>
    );
  const flow: Line[] = [
    ["emitted", "accent"],
    ["acked", "good"],
    ["failed", "bad"],
  ];
  return (
    <div class="columns">
      <Chart title="Throughput" history={history} marks={marks} lines={flow} format={f.rate} />
      <Chart
        title={kind === "bolt" ? "Execute latency" : "Complete latency"}
        history={history}
        marks={marks}
        lines={[["latency_ms", "accent"]]}
        format={f.latency}
      />
      {kind !== "spout" && (
        <Chart title={kind ? "Capacity" : "Busiest bolt"} history={history} marks={marks} lines={[["capacity", "accent"]]} format={f.percent} top={1} />
      )}
    </div>
  );
}

const clock = (secs: number, seconds = true) => f.moment(secs * 1000).slice(11, seconds ? 19 : 16);

/** drawMarks draws a dashed line with its number where each version has begun. A number is left out if it would run into a newer one. */
function drawMarks(u: uPlot, marks: Version[], plain: string, failed: string) {
  const { ctx, bbox } = u;
  const unit = uPlot.pxRatio;
  let labelled = Infinity;
  ctx.save();
  ctx.setLineDash([3 * unit, 3 * unit]);
  Object.assign(ctx, { lineWidth: unit, font: `${11 * unit}px sans-serif`, textAlign: "right", textBaseline: "top" });
  for (const v of marks.toReversed()) {
    const x = Math.min(u.valToPos(v.time / 1000, "x", true), bbox.left + bbox.width);
    if (x < bbox.left) continue;
    ctx.strokeStyle = ctx.fillStyle = v.status === "failed" ? failed : plain;
    ctx.beginPath();
    ctx.moveTo(x, bbox.top);
    ctx.lineTo(x, bbox.top + bbox.height);
    ctx.stroke();
    if (labelled - x < 26 * unit) continue;
    ctx.fillText(`v${v.number}`, x - 3 * unit, bbox.top);
    labelled = x;
  }
  ctx.restore();
}

function Chart(p: { title: string; history: History; marks: Version[]; lines: Line[]; format: typeof f.rate; top?: number }) {
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | null>(null);
  const [pointed, setPointed] = useState<number | null>();
  const marks = useRef(p.marks);
  marks.current = p.marks;
  const isDark = dark.use();
  const column = (name: string) => p.history.data[p.history.series.indexOf(name)] ?? [];
  const data = [column("time"), ...p.lines.map(([name]) => column(name))] as uPlot.AlignedData;
  const enough = data[0].length > 1;

  useEffect(() => {
    if (!enough) return;
    const element = box.current!;
    const colour = (tone: string) => {
      element.className = `plot ${tone}`; // a canvas cannot read the style sheet
      const found = getComputedStyle(element).color;
      element.className = "plot";
      return found;
    };
    const [muted, rule, failed] = [colour("plain"), colour("rule"), colour("bad")];
    const axis: uPlot.Axis = { stroke: muted, font: `11px ${getComputedStyle(element).fontFamily}`, ticks: { show: false }, grid: { stroke: rule, width: 1 } };
    const size = () => ({ width: element.clientWidth, height: element.clientHeight });
    const series = p.lines.map(([, tone], i): uPlot.Series => {
      const stroke = colour(tone);
      return { stroke, width: 1.5, points: { show: false }, fill: i ? undefined : stroke.replace(")", ", 0.08)") };
    });
    const options: uPlot.Options = {
      ...size(),
      padding: [8, 20, 0, 0],
      legend: { show: false },
      cursor: { y: false, drag: { x: false }, sync: { key: "history" } },
      scales: { y: { range: (_, _min, max) => [0, Math.max(p.top ?? 0, (max ?? 0) * 1.08) || 1] } },
      axes: [
        { ...axis, size: 28, space: 70, grid: { show: false }, values: (_, ticks, _axis, _space, step) => ticks.map((t) => clock(t, step < 60)) },
        { ...axis, size: 60, space: 32, values: (_, ticks) => ticks.map(p.format) },
      ],
      series: [{}, ...series],
      hooks: { setCursor: [(u) => setPointed(u.cursor.idx)], draw: [(u) => drawMarks(u, marks.current, muted, failed)] },
    };
    const made = (plot.current = new uPlot(options, data, element));
    const observer = new ResizeObserver(() => made.setSize(size()));
    observer.observe(element);
    return () => (observer.disconnect(), made.destroy(), void (plot.current = null));
  }, [enough, isDark]);
  useEffect(() => plot.current?.setData(data), [p.history, p.marks.map((v) => v.status).join()]);

  const at = pointed ?? data[0].length - 1;
  const peak = p.format(Math.max(...Array.from(data[1], (n) => n ?? 0)));
  return (
    <Card title={p.title} tools={pointed != null && <small>{clock(data[0][at])}</small>}>
      {enough ? (
        <>
          <p class="legend">
            {p.lines.map(([name, tone], i) => (
              <span>
                <i class={tone} /> {p.lines.length > 1 && name} <b>{p.format(data[i + 1][at])}</b>
              </span>
            ))}
          </p>
          <div
            ref={box}
            class="plot"
            role="img"
            aria-label={`${p.title} since ${clock(data[0][0])}; the highest was ${peak}${p.marks.map((v) => `; version ${v.number} at ${clock(v.time / 1000)}`).join("")}`}
          />
        </>
      ) : (
        <Note>The first data points will appear within 30 seconds.</Note>
      )}
    </Card>
  );
}
