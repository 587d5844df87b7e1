// How queries are asked: the parameters of docs/usage.md that matter to people.
import { effect, signal } from "@preact/signals";

export interface Options {
  timeoutMs: number; // 0: the node's own limit.
  freshness: string; // "": the newest. "local": what the node has. Else milliseconds that an answer may be behind.
  union: boolean;
  entailment: string; // "": as the dataset or the cluster has it.
}
export const timeouts: [number, string][] = [
  [0, "node's limit"], [5_000, "5 s"], [30_000, "30 s"], [120_000, "2 min"], [600_000, "10 min"], [3_600_000, "1 h"],
];
export const freshnesses: [string, string][] = [["", "newest"], ["1000", "1 s old at most"], ["60000", "1 min old at most"], ["local", "what the node has"]];
export const entailments: [string, string][] = [["", "default"], ["none", "off"], ["rdfs", "RDFS"], ["owl2-rl", "OWL 2 RL"]];
export const isEntailment = (text: unknown): text is string => entailments.some(([value]) => value === text);

const place = "quadraft.query.options";
function read(): Options {
  const chosen: Options = { timeoutMs: 0, freshness: "", union: false, entailment: "" };
  try {
    const kept = JSON.parse(localStorage.getItem(place) ?? "{}") as Partial<Options>;
    if (timeouts.some(([value]) => value === kept.timeoutMs)) chosen.timeoutMs = kept.timeoutMs!;
    if (freshnesses.some(([value]) => value === kept.freshness)) chosen.freshness = kept.freshness!;
    chosen.union = kept.union === true;
    if (isEntailment(kept.entailment)) chosen.entailment = kept.entailment;
  } catch {
    // As at first.
  }
  return chosen;
}
export const options = signal(read());
effect(() => {
  try {
    localStorage.setItem(place, JSON.stringify(options.value));
  } catch {
    // Storage is full or forbidden: they hold until the page is closed.
  }
});

// Returns the options that also apply to updates.
export function forUpdates(chosen: Options): Options {
  return { ...chosen, freshness: "", union: false };
}

export function parameters(chosen: Options, more: Record<string, string> = {}): string {
  const list = new URLSearchParams(more);
  if (chosen.timeoutMs) list.set("timeout", String(chosen.timeoutMs));
  if (chosen.freshness === "local") list.set("consistency", "local");
  else if (chosen.freshness) list.set("max-staleness", chosen.freshness);
  if (chosen.union) list.set("union-default-graph", "true");
  if (chosen.entailment) list.set("entailment", chosen.entailment);
  const text = list.toString();
  return text && `?${text}`;
}
