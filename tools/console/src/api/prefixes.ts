// The prefixes that the window's dataset stores. They are the namespaces of RDF4J's protocol.
import { signal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { ApiError, getJson, send, type Options } from "./http";
import { may } from "./session";
import type { Row } from "./sparql";

// As on the other paths, a header selects the window's dataset.
const path = "/repositories/ds/namespaces";
const timeoutMs = 15_000;
// The list needs a quorum, and the console does not, so a page waits only this long for it.
const waitMsMax = 3000;

// This maps each prefix to its namespace. It is undefined until the node has answered once.
export const storedPrefixes = signal<ReadonlyMap<string, string> | undefined>(undefined);

export async function readPrefixes(options: Options = {}): Promise<ReadonlyMap<string, string>> {
  const headers = { accept: "application/sparql-results+json" };
  const { results } = await getJson<{ results: { bindings: Row[] } }>(path, { ...options, headers });
  const now = new Map(results.bindings.map((row) => [row["prefix"]?.value ?? "", row["namespace"]?.value ?? ""]));
  const before = storedPrefixes.peek();
  // A new value renders every IRI on the page again.
  if (before?.size !== now.size || [...now].some(([prefix, namespace]) => before.get(prefix) !== namespace)) storedPrefixes.value = now;
  return now;
}

// Reads the prefixes again, and never fails. It waits for the answer only while none are known.
export async function refreshPrefixes(): Promise<void> {
  if (!may("read")) return void (storedPrefixes.value = new Map());
  const read = readPrefixes({ takes401: true, signal: AbortSignal.timeout(timeoutMs) }).catch(() => undefined);
  if (!storedPrefixes.peek()) await Promise.race([read, new Promise((done) => setTimeout(done, waitMsMax))]);
}

// A component that shows IRIs but must not wait for the prefixes calls this.
export function useStoredPrefixes(): void {
  useEffect(() => void refreshPrefixes(), []);
}

function pathOf(prefix: string): string {
  // A browser would resolve dots as steps of the path. No prefix begins with one.
  if (prefix.startsWith(".")) throw new Error("A prefix cannot begin with a dot.");
  return `${path}/${encodeURIComponent(prefix)}`;
}

export async function storePrefix(prefix: string, namespace: string): Promise<void> {
  await send("PUT", pathOf(prefix), { body: namespace });
}

// Returns false if the prefix has another namespace, which it then keeps.
export async function addPrefix(prefix: string, namespace: string): Promise<boolean> {
  try {
    await send("PUT", `${pathOf(prefix)}?if-absent=true`, { body: namespace });
    return true;
  } catch (error) {
    if (error instanceof ApiError && error.status === 409) return false;
    throw error;
  }
}

export async function removePrefix(prefix: string): Promise<void> {
  await send("DELETE", pathOf(prefix));
}
