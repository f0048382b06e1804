// SPDX-License-Identifier: Apache-2.0

// The parts that bring a library with them, and so come only when a page draws them.

import { lazy } from "./basics";

export const Charts = lazy(async () => (await import("./charts")).Charts);
export const Dataflow = lazy(async () => (await import("./dataflow")).Dataflow);
export const Flux = lazy(async () => (await import("../pages/flux")).Flux);
