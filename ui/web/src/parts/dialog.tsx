// SPDX-License-Identifier: Apache-2.0

// Dialogs, and the button that asks before it acts.

import { useId, useLayoutEffect, useRef, useState } from "preact/hooks";
import { useApi } from "../api";
import { signal } from "../signal";
import type { Session } from "../types";
import type { Children } from "./basics";

/** toast is the news of an action that went well. */
export const toast = signal("");
let toastTimer = 0;

/** Dialog is the browser's own, which keeps the focus inside and closes on Escape. */
export function Dialog(p: { title: string; onClose: () => void; children: Children }) {
  const ref = useRef<HTMLDialogElement>(null);
  const id = useId();
  useLayoutEffect(() => ref.current!.showModal(), []);
  return (
    <dialog ref={ref} aria-labelledby={id} onClose={p.onClose}>
      <h2 id={id}>{p.title}</h2>
      {p.children}
    </dialog>
  );
}

export const closeDialog = (event: Event) => (event.target as Element).closest("dialog")!.close();

interface ActionProps {
  /** label is on the button that opens the dialog, and on the one that confirms. */
  label: string;
  question: string;
  done: string;
  danger?: boolean;
  disabled?: boolean;
  /** run gets the values of the form's fields by name. What it throws is shown, and the dialog stays. */
  run: (field: (name: string) => string) => Promise<unknown>;
  children: Children;
}

export function Action(p: ActionProps) {
  const allowed = useApi<Session>("session").data?.actionsEnabled;
  const [open, setOpen] = useState(false);
  if (!allowed) return null;
  return (
    <>
      <button class={p.danger ? "danger" : ""} disabled={p.disabled} aria-haspopup="dialog" onClick={() => setOpen(true)}>
        {p.label}
      </button>
      {open && <Confirmation {...p} onClose={() => setOpen(false)} />}
    </>
  );
}

/** Unavailable takes the place of an action that would have no effect, and gives the reason. */
export function Unavailable(p: { label: string; title: string; children: Children }) {
  const allowed = useApi<Session>("session").data?.actionsEnabled;
  const [open, setOpen] = useState(false);
  if (!allowed) return null;
  return (
    <>
      <button aria-haspopup="dialog" onClick={() => setOpen(true)}>
        {p.label}
      </button>
      {open && (
        <Dialog title={p.title} onClose={() => setOpen(false)}>
          <p>{p.children}</p>
          <div class="row end">
            <button onClick={closeDialog}>Close</button>
          </div>
        </Dialog>
      )}
    </>
  );
}

function Confirmation(now: ActionProps & { onClose: () => void }) {
  // What is confirmed is what was asked: news from the cluster change neither the fields nor what the button does.
  const [p] = useState(now);
  const [busy, setBusy] = useState(false);
  const [fault, setFault] = useState("");
  const submit = async (event: Event) => {
    event.preventDefault();
    const values = new FormData(event.target as HTMLFormElement);
    setBusy(true);
    try {
      await p.run((name) => String(values.get(name) ?? ""));
      toast.set(p.done);
      clearTimeout(toastTimer);
      toastTimer = window.setTimeout(() => toast.set(""), 6000);
      closeDialog(event);
    } catch (thrown) {
      setFault((thrown as Error).message);
    }
    setBusy(false);
  };
  return (
    <Dialog title={p.question} onClose={p.onClose}>
      <form onSubmit={submit}>
        {p.children}
        {fault && (
          <p class="banner bad" role="alert">
            {fault}
          </p>
        )}
        <div class="row end">
          <button type="button" onClick={closeDialog}>
            Cancel
          </button>
          <button class={p.danger ? "primary danger" : "primary"} disabled={busy}>
            {p.label}
          </button>
        </div>
      </form>
    </Dialog>
  );
}

export function Field(p: { label: string; hint?: string; children: Children }) {
  return (
    <label class="field">
      <span>
        {p.label} {p.hint && <small>{p.hint}</small>}
      </span>
      {p.children}
    </label>
  );
}

export function NumberField(p: { label: string; hint?: string; name: string; value: number; min: number; max?: number }) {
  return (
    <Field label={p.label} hint={p.hint}>
      <input type="number" required name={p.name} defaultValue={String(p.value)} min={p.min} max={p.max ?? 2 ** 31 - 1} />
    </Field>
  );
}
