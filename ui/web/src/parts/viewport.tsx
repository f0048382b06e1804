// SPDX-License-Identifier: Apache-2.0

// A drawing that zooms and pans. Panning is the browser's own scrolling, so arrow keys, fingers and the focus need no code; zooming sets the drawing's width.

import { useLayoutEffect, useRef } from "preact/hooks";
import type { Children } from "./basics";
import type { Point } from "./layout";

const step = 1.4;
const largest = 2.5;
/** Until somebody zooms, a drawing fills its card within these scales. */
const usual = { least: 0.7, most: 1.1 };
/** A mouse that moves so many pixels drags, and does not click. */
const slack = 4;

interface Props {
  width: number;
  height: number;
  /** start is what is in sight at first. */
  start: Point;
  /** tools stand before the buttons. */
  tools: Children;
  children: Children;
}

export function Viewport({ width, height, start, tools, children }: Props) {
  const ref = useRef<HTMLDivElement>(null);
  const drag = useRef<Point & { moved?: boolean }>(null);
  const drawn = () => ref.current!.firstElementChild!.getBoundingClientRect();
  const scale = () => drawn().width / width;
  const whole = () => Math.min(usual.most, (ref.current!.offsetWidth - 18) / width, (ref.current!.offsetHeight - 2) / height);

  /** zoom keeps what is at `still`, in the window's pixels, in its place; by default that is the middle. */
  const zoom = (wanted: number, still?: Point) => {
    const frame = ref.current!;
    const [before, outer] = [drawn(), frame.getBoundingClientRect()];
    const { x, y } = still ?? { x: outer.x + outer.width / 2, y: outer.y + outer.height / 2 };
    frame.style.height = `${outer.height}px`; // or the buttons would move away under the mouse
    frame.style.setProperty("--zoomed", `${width * Math.max(whole(), Math.min(largest, wanted))}px`);
    const after = drawn();
    const grown = after.width / before.width;
    frame.scrollBy(after.x + (x - before.x) * grown - x, after.y + (y - before.y) * grown - y);
  };
  const [closer, further, fit] = [() => zoom(scale() * step), () => zoom(scale() / step), () => zoom(0)];

  useLayoutEffect(() => {
    const frame = ref.current!;
    for (const name of ["--zoomed", "height"]) frame.style.removeProperty(name);
    frame.scrollTo(start.x * scale() - frame.clientWidth / 2, start.y * scale() - frame.clientHeight / 2);
  }, [width, height]);

  const onKeyDown = (e: KeyboardEvent) => {
    const action = { "+": closer, "=": closer, "-": further, "0": fit }[e.key];
    if (!action || e.ctrlKey || e.metaKey || e.altKey) return; // those zoom the browser
    e.preventDefault();
    action();
  };
  // A touchpad's pinch comes as the wheel with Ctrl too.
  const onWheel = (e: WheelEvent) => {
    if (!e.ctrlKey && !e.metaKey) return;
    e.preventDefault();
    zoom(scale() * step ** Math.max(-1, Math.min(1, -e.deltaY / 50)), e);
  };
  const onPointerDown = (e: PointerEvent) => {
    drag.current = e.pointerType === "mouse" && e.button === 0 && e.target !== ref.current ? { x: e.x, y: e.y } : null; // the frame itself is its scroll bars
  };
  const onPointerMove = (e: PointerEvent) => {
    const last = drag.current;
    if (!last || e.buttons !== 1 || (!last.moved && Math.hypot(e.x - last.x, e.y - last.y) < slack)) return;
    ref.current!.setPointerCapture(e.pointerId); // which also takes the click from a box
    ref.current!.scrollBy(last.x - e.x, last.y - e.y);
    drag.current = { x: e.x, y: e.y, moved: true };
  };

  return (
    <>
      <div
        ref={ref}
        class="drawing panned"
        tabIndex={0}
        role="group"
        aria-label="Components and streams. Plus and minus zoom, 0 shows all, arrows move."
        onDragStart={(e) => e.preventDefault()}
        onPointerUp={() => (drag.current = null)}
        {...{ onKeyDown, onWheel, onPointerDown, onPointerMove }}
      >
        <svg viewBox={`0 0 ${width} ${height}`} style={{ width: `var(--zoomed, clamp(${width * usual.least}px, 100%, ${width * usual.most}px))` }}>
          {children}
        </svg>
      </div>
      <div class="row end below">
        {tools}
        <button aria-label="Zoom out" title="Zoom out: −, or Ctrl and the wheel" onClick={further}>
          −
        </button>
        <button aria-label="Zoom in" title="Zoom in: +, or Ctrl and the wheel" onClick={closer}>
          +
        </button>
        <button title="Show all: 0" onClick={fit}>
          Fit
        </button>
      </div>
    </>
  );
}
