// Runs texts, one at a time in each tab. An answer is read as it comes; to cancel is to hang up, at which the node ends the query.
import { signal } from "@preact/signals";
import { ApiError, send } from "../../api/http";
import type * as api from "../../api/types";
import { messageOf } from "../../ui/notice";
import { constructsQuads } from "./editor/dialect";
import { formOf, placeOf, type Form } from "./editor/syntax";
import { remember } from "./history";
import { forUpdates, options, parameters, type Options } from "./options";
import { answerBytesMax, Rows } from "./result/rows";
import { tabs } from "./tabs";

export type Changes = api.UpdateResult & Required<Pick<api.UpdateResult, "inserted" | "deleted">>;
export interface Run {
  text: string;
  form: Form;
  options: Options;
  // confirm: an update waits for a yes. broken: the answer did not come to its end; what came is kept.
  // withdrawn: the text of an update was changed before the yes.
  phase: "running" | "confirm" | "withdrawn" | "done" | "broken" | "cancelled" | "failed";
  ms: number;
  rows?: Rows;
  seen: number; // Rows that were there when the page was last told.
  triples?: boolean; // The rows are triples.
  quads?: boolean; // These triples may have a graph as their fourth term.
  answer?: boolean; // Of ASK.
  sent?: boolean; // The update itself is under way, and cannot be called back.
  changes?: Changes | undefined; // Made, or to be made. Without them the node does not tell.
  message?: string;
  warning?: string | null; // The node's warnings about the answer of a query.
  place?: { line: number; column: number; offset: number } | undefined;
}

export const runs = signal<Record<string, Run>>({});
const aborts = new Map<string, AbortController>();
const tellMs = 120;
const keptBytesMax = 1 << 30; // Of the answers of all tabs.

function tell(tab: string, run: Run, part: Partial<Run>): void {
  Object.assign(run, part);
  runs.value = { ...runs.value, [tab]: { ...run } };
}

export function forget(tab: string): void {
  cancel(tab);
  const { [tab]: _, ...others } = runs.value;
  runs.value = others;
}

export function cancel(tab: string): void {
  aborts.get(tab)?.abort();
}

// The question about an update holds only for the text that it was asked about. Any change of that
// text, also from another window, withdraws the question or ends the preview that leads to it.
tabs.subscribe((all) => {
  for (const { id, text } of all) {
    const run = runs.peek()[id];
    if (run?.form !== "update" || run.sent || run.text === text || (run.phase !== "running" && run.phase !== "confirm")) continue;
    cancel(id);
    aborts.delete(id);
    runs.value = { ...runs.peek(), [id]: { ...run, phase: "withdrawn" } };
  }
});

// Answers of other tabs go when all together are too large, the oldest first.
function makeRoom(tab: string): void {
  let bytes = 0;
  const kept: Record<string, Run> = {};
  for (const [id, run] of Object.entries(runs.value).reverse()) {
    bytes += run.rows?.bytes ?? 0;
    if (id === tab || bytes <= keptBytesMax) kept[id] = run;
  }
  runs.value = Object.fromEntries(Object.entries(kept).reverse());
}

export async function start(tab: string, text: string, also: Partial<Options> = {}): Promise<Run> {
  forget(tab);
  const form = formOf(text);
  const run: Run = { text, form, options: { ...options.value, ...also }, phase: "running", ms: 0, seen: 0 };
  await guarded(tab, run, (signal) => (form === "update" ? foresee(run, signal) : ask(run, signal)));
  return run;
}

export async function confirm(tab: string, asked: Run): Promise<void> {
  if (runs.peek()[tab] !== asked) return; // The button of a withdrawn question is there until the next render.
  // Hanging up would not say whether it was done, so nothing ends it but its answer.
  const run: Run = { ...asked, phase: "running", sent: true };
  await guarded(tab, run, () => update(run));
}

async function guarded(tab: string, run: Run, work: (signal: AbortSignal) => Promise<void>): Promise<void> {
  const abort = new AbortController();
  const started = performance.now();
  aborts.set(tab, abort);
  tell(tab, run, {});
  const clock = setInterval(() => aborts.get(tab) === abort && tell(tab, run, { ms: performance.now() - started, seen: run.rows?.count ?? 0 }), tellMs);
  let end: Partial<Run> = {};
  try {
    await work(abort.signal);
    end = { phase: run.phase === "running" ? "done" : run.phase };
  } catch (error) {
    const message = messageOf(error);
    if (abort.signal.aborted) end = { phase: "cancelled" };
    else if (run.rows) end = { phase: "broken", message };
    else end = { phase: "failed", message, place: error instanceof ApiError && error.status === 400 ? placeOf(message, run.text) : undefined };
  } finally {
    clearInterval(clock);
  }
  if (aborts.get(tab) !== abort) return; // It was withdrawn, or another run took its place.
  run.rows?.end();
  tell(tab, run, { ...end, ms: performance.now() - started, seen: run.rows?.count ?? 0 });
  makeRoom(tab);
  if (run.phase !== "confirm") remember({ text: run.text, when: Date.now(), ms: Math.round(run.ms), outcome: outcomeOf(run) });
}

export const unitOf = (run: Run): string => (run.quads ? "quad" : run.triples ? "triple" : "row");

function outcomeOf(run: Run): string {
  if (run.phase !== "done") return run.phase;
  if (run.changes) return `+${run.changes.inserted} −${run.changes.deleted}`;
  if (run.form === "update") return "done";
  return run.answer === undefined ? `${run.seen} ${unitOf(run)}s` : run.answer ? "yes" : "no";
}

async function ask(run: Run, signal: AbortSignal): Promise<void> {
  run.quads = run.form === "construct" && constructsQuads(run.text);
  const graphType = run.quads ? "application/n-quads" : "application/n-triples";
  const accept = `text/tab-separated-values, ${graphType};q=0.9, application/problem+json;q=0.1`;
  const response = await send("POST", `/sparql${parameters(run.options)}`, {
    body: run.text, signal, headers: { "content-type": "application/sparql-query", accept },
  });
  run.warning = response.headers.get("quadraft-warning");
  run.triples = response.headers.get("content-type")?.startsWith(graphType) ?? false;
  const rows = new Rows(run.triples ? ["subject", "predicate", "object", ...(run.quads ? ["graph"] : [])] : undefined);
  run.rows = rows;
  const reader = response.body!.getReader();
  for (;;) {
    const { done, value } = await reader.read().catch(() => {
      throw new Error("The node ended the answer before it was complete: the query timed out, a limit was reached, or the connection broke.");
    });
    if (done) break;
    rows.append(value);
    if (rows.bytes > answerBytesMax) {
      await reader.cancel();
      throw new Error("The answer is larger than this page can hold. Download it to have all of it.");
    }
  }
  // The one word that is no head of a table.
  if (/^(true|false)$/.test(rows.header)) run.answer = rows.header === "true";
}

// The node leaves the counts out if the update may write to a graph that the user may not read.
async function changesIn(response: Response): Promise<Changes | undefined> {
  const { inserted, deleted, warning } = (await response.json()) as Partial<Changes>;
  return inserted === undefined || deleted === undefined ? undefined : { inserted, deleted, warning };
}

// Asks what an update would change.
async function foresee(run: Run, signal: AbortSignal): Promise<void> {
  try {
    const response = await send("POST", `/update${parameters(forUpdates(run.options), { "dry-run": "true" })}`, {
      body: run.text, signal, headers: { "content-type": "application/sparql-update" },
    });
    run.changes = await changesIn(response);
  } catch (error) {
    // A node that does not know the parameter does nothing and says so.
    if (!(error instanceof ApiError) || !error.message.includes("no parameter 'dry-run'")) throw error;
  }
  run.phase = "confirm";
}

async function update(run: Run): Promise<void> {
  const response = await send("POST", `/update${parameters(forUpdates(run.options))}`, {
    body: run.text, headers: { "content-type": "application/sparql-update" },
  });
  run.changes = await changesIn(response);
}
