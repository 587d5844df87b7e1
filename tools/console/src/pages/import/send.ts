// Sends documents to the server: each as one transaction, or, when it is too large for that and has a statement a line, in parts.
import { ApiError, send } from "../../api/http";
import { fingerprint } from "./fingerprint";
import { contentOf, type Item } from "./item";
import { partsOf } from "./parts";

export const requestBytesMax = 64 << 20;
const partBytes = 8 << 20;
const triesMax = 5;
const betweenTriesMs = 1000;

export type Target = { kind: "said" } | { kind: "default" } | { kind: "named"; graph: string };

// What of a document is stored. Given back to `sendItem`, it goes on from there.
export interface Stored {
  bytes: number;
  lines: number;
  inserted: number; // NaN, as is any sum with it, if the node does not tell: the user may not read the graph.
}
export const nothingStored: Stored = { bytes: 0, lines: 0, inserted: 0 };

export function isTooLarge(item: Item): boolean {
  return (item.size ?? item.blob.size) > requestBytesMax;
}

function pathOf(item: Item, target: Target, replace: boolean, scope: string): string {
  const params = new URLSearchParams({ "blank-scope": scope });
  if (target.kind === "named") params.set("graph", target.graph);
  else if (target.kind === "default" || item.syntax.says === "triples") params.set("default", "");
  else if (replace) params.set("all", "");
  return `/store?${params}`;
}

// Whether all of it is stored: `stop` ends it between two parts. Throws what the server said; `onStored` has told what was stored before.
export async function sendItem(
  item: Item, target: Target, replace: boolean, before: Stored, onStored: (stored: Stored) => void, stop: AbortSignal,
): Promise<boolean> {
  const scope = await fingerprint(item.blob);
  const request = async (body: BodyInit, first: boolean, headers: Record<string, string> = {}) => {
    const method = replace && first ? "PUT" : "POST";
    const answer = await patiently(() =>
      send(method, pathOf(item, target, replace && first, scope), { body, headers: { "content-type": item.syntax.type, ...headers } }), stop);
    return Number(answer.headers.get("quadraft-inserted") ?? NaN);
  };
  if (!isTooLarge(item)) {
    const inserted = await request(item.blob, true, item.coding ? { "content-encoding": item.coding } : {});
    onStored({ bytes: item.size ?? item.blob.size, lines: 0, inserted });
    return true;
  }
  let stored = before;
  for await (const part of partsOf(contentOf(item, before.bytes), partBytes)) {
    if (stop.aborted) return false;
    // Bytes that are not in a Blob are copied on the page's own thread, which stands still meanwhile when developer tools are open.
    const inserted = await request(new Blob([part.bytes]), stored.bytes === 0);
    stored = { bytes: stored.bytes + part.bytes.length, lines: stored.lines + part.lines, inserted: stored.inserted + inserted };
    onStored(stored);
  }
  return true;
}

// A node that is busy or looks for a leader has done nothing, and says so.
async function patiently(ask: () => Promise<Response>, stop: AbortSignal): Promise<Response> {
  for (let attempt = 1; ; ++attempt) {
    try {
      return await ask();
    } catch (error) {
      const passes = error instanceof ApiError && [409, 429, 503].includes(error.status);
      if (!passes || attempt === triesMax || stop.aborted) throw error;
      await new Promise((resolve) => setTimeout(resolve, betweenTriesMs));
    }
  }
}
