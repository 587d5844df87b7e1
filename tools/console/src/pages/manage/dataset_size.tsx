// The number of quads in one dataset that the user may read.
import type { JSX } from "preact";
import { getJson } from "../../api/http";
import { who, type WhoAmI } from "../../api/session";
import { count } from "../../ui/format";
import { messageOf } from "../../ui/notice";
import { useAsk } from "../explore/ask";

const timeoutMs = 30_000;

// Returns undefined if the user may not read the dataset.
async function sizeOf(name: string, ended: AbortSignal): Promise<number | undefined> {
  const options = { signal: AbortSignal.any([ended, AbortSignal.timeout(timeoutMs)]), headers: { "quadraft-dataset": name } };
  // Rights differ between datasets, and each refusal is audited.
  if (who.value?.name && !(await getJson<WhoAmI>("/whoami", options)).rights?.includes("read")) return undefined;
  return getJson<number>("/repositories/ds/size", options);
}

export function DatasetSize({ name }: { name: string }): JSX.Element {
  const { state, rows: [size], error, again } = useAsk(({ signal }) => sizeOf(name, signal!), [name]);
  if (state === "waiting") return <span class="waiting">Counting…</span>;
  if (state === "failed") return <button class="quiet" title={messageOf(error)} onClick={() => again()}>Counting failed. Try again</button>;
  return size === undefined ? <span class="soft">needs the right read</span> : <>{count(size)}</>;
}
