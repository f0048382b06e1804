// SPDX-License-Identifier: Apache-2.0

// Numbers, sizes and times for people. What is not known is a dash.

type Known = number | null | undefined;

const none = "–";
const whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const short = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 });
const three = new Intl.NumberFormat("en", { maximumSignificantDigits: 3 });
const known = (show: (n: number) => string) => (n: Known) => (n == null || Number.isNaN(n) ? none : show(n));

export const count = known(whole.format);
export const compact = known((n) => short.format(n < 1 ? Math.round(n * 100) / 100 : n).replace("K", "k"));
export const rate = known((n) => `${compact(n)}/s`);
export const percent = known((part) => `${whole.format(part * 100)}%`);
export const fixed = known((n) => n.toFixed(3));
/** cpu takes a percentage of one core. */
export const cpu = known((n) => `${n < 10 ? n.toFixed(1) : whole.format(n)}%`);
export const latency = known((ms) =>
  ms >= 1000 ? `${three.format(ms / 1000)} s` : ms >= 0.1 || !ms ? `${three.format(ms)} ms` : `${three.format(ms * 1000)} µs`,
);

export const bytes = known((n) => {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(n, 1)) / 10));
  return `${three.format(n / 1024 ** power)} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
});

/** duration has the two largest units of some seconds. */
export const duration = known((secs) => {
  const parts = [secs / 86400, (secs / 3600) % 24, (secs / 60) % 60, secs % 60].map((n, i) => Math.floor(n) + "dhms"[i]);
  const first = parts.findIndex((part) => parseInt(part) > 0);
  return first < 0 ? "0s" : parts.slice(first, first + 2).join(" ");
});

/** lag takes milliseconds. */
export const lag = known((ms) => (ms < 60_000 ? latency(ms) : duration(ms / 1000)));

/** ago and moment take milliseconds since 1970. */
export const ago = (time: Known) => (time ? `${duration((Date.now() - time) / 1000)} ago` : none);
export const moment = (time: Known) => (time ? new Date(time).toLocaleString("sv") : none); // Swedish writes as ISO 8601 does

export const plural = (n: number, one: string, many = one + "s") => `${count(n)} ${n === 1 ? one : many}`;

export const clip = (text: string, most: number) => ([...text].length > most ? [...text].slice(0, most - 1).join("") + "…" : text);

/** nameOf is the name in a topology's id, which also serves for one that has ended. */
export const nameOf = (id: string) => id.replace(/-\d+-\d+$/, "");

export type Tone = "good" | "warn" | "bad" | "plain";

export const capacityTone = (capacity: number): Tone => (capacity >= 0.9 ? "bad" : capacity >= 0.7 ? "warn" : "good");
