// The figures of the whole cluster: its nodes, its shards, its disks and the age of its last backup.
import { send } from "../../api/http";
import type * as api from "../../api/types";
import { bytes, count } from "../../ui/format";
import { usePoll } from "../../ui/poll";
import type { Cluster } from "./api";
import { age } from "./text";

const backupEveryMs = 60_000;

// Returns the time of the last backup in seconds since 1970, or null if there has been none.
async function lastBackup(ended: AbortSignal): Promise<number | null> {
  const metrics = await (await send("GET", "/metrics", { signal: ended, headers: { accept: "text/plain" } })).text();
  const found = /^quadraft_backup_last_timestamp_seconds (\S+)/m.exec(metrics);
  return found ? Number(found[1]) : null;
}

export function Summary({ cluster: { nodes, health }, shards }: { cluster: Cluster; shards: api.Shard[] | undefined }) {
  const { value: backup } = usePoll(lastBackup, backupEveryMs);
  const sumOf = (numbers: (number | undefined)[]) => numbers.reduce<number>((sum, number) => sum + (number ?? 0), 0);
  const answering = nodes.filter(({ answers }) => answers).length;
  const [free, total] = [sumOf(nodes.map(({ disk }) => disk?.free_bytes)), sumOf(nodes.map(({ disk }) => disk?.total_bytes))];
  const unavailable = health && new Set([...health.lost_shards, ...health.stalled_shards]).size;
  const underReplicated = health?.under_replicated_shards.length;
  const figures: [string, string | undefined, boolean?][] = [
    ["Nodes that answer", `${answering} of ${nodes.length}`, answering < nodes.length],
    ["Shards", shards && count(shards.length)],
    ["Quads", shards?.every(({ reported }) => reported !== false) ? count(sumOf(shards.map(({ quads }) => quads))) : undefined],
    ["Unavailable shards", unavailable?.toString(), !!unavailable],
    ["Under-replicated shards", underReplicated?.toString(), !!underReplicated],
    ["Free on their disks", total > 0 ? `${bytes(free)} of ${bytes(total)}` : undefined],
    ["Last backup", backup === undefined ? undefined : backup === null ? "never" : `${age(Math.max(0, Date.now() / 1000 - backup))} ago`],
  ];
  return (
    <section aria-label="Summary">
      <dl class="summary">
        {figures.map(([name, value, bad]) => <div key={name} class="card"><dt>{name}</dt><dd class={bad ? "attention" : undefined}>{value ?? "–"}</dd></div>)}
      </dl>
    </section>
  );
}
