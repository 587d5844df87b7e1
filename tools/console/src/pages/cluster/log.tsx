// The last lines of one member's log, with the newest first.
import { useState } from "preact/hooks";
import { send } from "../../api/http";
import { may } from "../../api/session";
import { go } from "../../router";
import { count } from "../../ui/format";
import { usePoll } from "../../ui/poll";
import type { Cluster } from "./api";
import { Missing, NeedsRight, Waiting } from "./missing";
import { NodeChoice } from "./node_choice";

const everyMs = 10_000;
const linesShownMax = 500;

export function Log({ cluster, node }: { cluster: Cluster; node: number }) {
  const [filter, setFilter] = useState("");
  const allowed = may("operate");
  const read = async (signal: AbortSignal) => (allowed ? { node, text: await (await send("GET", `/nodes/${node}/log`, { signal })).text() } : undefined);
  const { value, error } = usePoll(read, everyMs, [node, allowed]);
  const lines = value?.node === node ? value.text.split("\n").filter((line) => line && line.toLowerCase().includes(filter.toLowerCase())).reverse() : undefined;
  return (
    <section aria-labelledby="log">
      <div class="row">
        <h2 id="log">Log</h2>
        <NodeChoice label="of" cluster={cluster} node={node} choose={(one) => go("cluster", { part: "log", node: String(one) })} />
        <label>Lines with <input type="search" value={filter} onInput={(event) => setFilter(event.currentTarget.value)} /></label>
      </div>
      {!allowed ? <NeedsRight what="the log" right="operate" /> : error ? <Missing what="the log" error={error} /> : !lines ? <Waiting /> : (
        <>
          <pre class="log" tabIndex={0} role="log" aria-live="off" aria-label={`Log of node ${node}`}>{lines.slice(0, linesShownMax).join("\n")}</pre>
          <p class="soft">These are the newest {count(Math.min(lines.length, linesShownMax))} of {count(lines.length)} lines, with the newest first.</p>
        </>
      )}
    </section>
  );
}
