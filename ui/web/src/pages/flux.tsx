// SPDX-License-Identifier: Apache-2.0

// The viewer of Flux files. It is loaded lazily, with its reader of YAML. The file stays in the browser.

import { useRef, useState } from "preact/hooks";
import { mostBytes, readFlux, type Plan, type Planned, type PlannedStream } from "../flux";
import { clip, plural } from "../format";
import { Card, Head } from "../parts/basics";
import { Drawing } from "../parts/drawing";
import { box } from "../parts/layout";
import { Table, text } from "../parts/table";

const example = `name: words
spouts:
  - {id: sentences, className: com.example.SentenceSpout}
bolts:
  - {id: count, className: com.example.CountBolt, parallelism: 2}
streams:
  - {from: sentences, to: count, grouping: {type: SHUFFLE}}`;

export function Flux() {
  const source = useRef<HTMLTextAreaElement>(null);
  const [{ plan, fault }, show] = useState<{ plan?: Plan; fault?: string }>({});
  const draw = () => {
    try {
      show({ plan: readFlux(source.current!.value || example) });
    } catch (thrown) {
      show({ fault: (thrown as Error).message });
    }
  };
  const choose = async ({ currentTarget: input }: { currentTarget: HTMLInputElement }) => {
    const file = input.files?.[0];
    if (!file) return;
    const content = file.size <= mostBytes && (await file.text().catch(() => false as const));
    input.value = ""; // so that the same file can be chosen again once it is edited
    if (!content) return show({ fault: `${file.name} is empty, larger than 1 MiB, or cannot be read.` });
    source.current!.value = content;
    draw();
  };
  return (
    <>
      <Head title="Flux viewer" beside={<small>Nothing is sent, submitted or run.</small>} />
      <Card title="Flux file">
        <form class="row" onSubmit={(e) => (e.preventDefault(), draw())}>
          <textarea ref={source} aria-label="YAML of the topology" rows={8} wrap="off" spellcheck={false} placeholder={example} />
          <button class="primary">Draw</button>
          <input type="file" accept=".yaml,.yml" aria-label="Choose a file" onChange={choose} />
        </form>
      </Card>
      <div role="alert" class="told">
        {fault && <p class="banner bad">{clip(fault, 500)}</p>}
        {plan?.warnings.map((warning) => (
          <p class="banner warn">{clip(warning, 500)}</p>
        ))}
      </div>
      {plan && <Drawn plan={plan} />}
    </>
  );
}

function Drawn({ plan: { name, components, streams } }: { plan: Plan }) {
  const boxes = components.map((c) => ({ id: c.id, draw: (transform: string) => <Node key={c.id} c={c} transform={transform} /> }));
  const lines = streams.map((s) => ({
    ...s,
    look: "accent",
    width: 2.5,
    title: `${s.from} to ${s.to}, stream ${s.stream}, ${s.grouping}${s.by && ` (${s.by})`}`,
    label: [clip(s.grouping.replace("_or_shuffle", ""), 8), clip(s.stream === "default" ? short(s.by) : s.stream, 9)] as [string, string],
  }));
  const size = `${name && `${clip(name, 60)} · `}${plural(components.length, "component")} · ${plural(streams.length, "stream")}`;
  return (
    <>
      <Card title="Graph" tools={<small>{size}</small>}>
        <Drawing boxes={boxes} lines={lines} />
      </Card>
      <Table<Planned>
        title="Components"
        rows={components}
        columns={[
          text("Id", (c) => c.id),
          text("Kind", (c) => c.kind),
          text("Parallelism", (c) => c.parallelism),
          text("Class or command", (c) => c.runs, { kind: "prose" }),
        ]}
      />
      <Table<PlannedStream>
        title="Streams"
        rows={streams}
        columns={[
          text("From", (s) => s.from),
          text("To", (s) => s.to),
          text("Stream", (s) => s.stream),
          text("Grouping", (s) => s.grouping),
          text("By", (s) => s.by, { kind: "prose", optional: true }),
        ]}
      />
    </>
  );
}

/** short takes the package from the name of a class. */
const short = (name: string) => name.replace(/^([a-z]\w*\.)+(?=[A-Z])/, "");

function Node({ c, transform }: { c: Planned; transform: string }) {
  return (
    <g class={`node ${{ spout: "accent", bolt: "plain", missing: "warn" }[c.kind]}`} transform={transform}>
      <title>{`${c.kind} ${c.id}\n${c.runs}`}</title>
      <rect class="box" {...box} rx={10} />
      <text x={12} y={24} class="name">
        {clip(c.id, 16)}
      </text>
      <text x={12} y={45}>
        {clip(short(c.runs), 20)}
      </text>
      <text x={12} y={67} class="toned">
        {c.kind === "missing" ? "not in this file" : c.kind}
      </text>
      <text x={box.width - 12} y={67} class="minor right">
        {c.parallelism && `×${clip(c.parallelism, 14)}`}
      </text>
    </g>
  );
}
