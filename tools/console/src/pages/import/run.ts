// An import under way: one document after the other, with what is stored already, so that it can go on after a fault.
import { useRef, useState } from "preact/hooks";
import { forgetLabels } from "../explore/labels";
import { forgetProposals } from "../query/complete/live";
import type { Item } from "./item";
import { storePrefixesOf, type PrefixReport } from "./prefixes";
import { loadRemote, type Remote } from "./remote";
import { nothingStored, sendItem, type Stored, type Target } from "./send";

export interface Plan {
  items: (Item | Remote)[];
  target: Target;
  replace: boolean;
}

export interface Run {
  state: "running" | "done" | "stopped" | "failed";
  plan: Plan;
  at: number; // Documents before this one are stored.
  stored: Stored[]; // Of each document that was begun.
  prefixes?: PrefixReport; // This is present once all documents are stored.
  error?: unknown;
}

export function insertedBy(run: Run): number {
  return run.stored.reduce((sum, one) => sum + one.inserted, 0);
}

export function useRun() {
  const [run, setRun] = useState<Run>();
  const stopping = useRef(new AbortController());

  const goOn = async (from: Run) => {
    const { signal } = (stopping.current = new AbortController());
    const { items, target, replace } = from.plan;
    let now: Run = { ...from, state: "running", error: undefined };
    const change = (what: Partial<Run>) => setRun((now = { ...now, ...what }));
    change({});
    try {
      while (now.at < items.length && !signal.aborted) {
        const { at } = now, item = items[at]!;
        const replaces = replace && at === 0; // The others come beside it.
        const onStored = (one: Stored) => change({ stored: [...now.stored.slice(0, at), one] });
        if ("url" in item) onStored({ ...nothingStored, inserted: await loadRemote(item, target, replaces) });
        else if (!(await sendItem(item, target, replaces, now.stored[at] ?? nothingStored, onStored, signal))) break;
        change({ at: at + 1 });
      }
      if (now.at < items.length) change({ state: "stopped" });
      else change({ state: "done", prefixes: await storePrefixesOf(items.filter((item) => "blob" in item)) });
    } catch (error) {
      change({ state: "failed", error });
    }
    forgetLabels();
    forgetProposals();
  };
  return {
    run,
    start: (plan: Plan) => void goOn({ state: "running", plan, at: 0, stored: [] }),
    resume: () => run && void goOn(run),
    stop: () => stopping.current.abort(),
    forget: () => setRun(undefined),
  };
}
