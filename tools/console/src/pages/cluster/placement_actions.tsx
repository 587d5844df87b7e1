// What an operator does to the shards and the nodes of an elastic cluster.
import { dryRun } from "../../api/dry_run";
import { send } from "../../api/http";
import type * as api from "../../api/types";
import type { Action } from "../../ui/action";
import { ChoiceField, NumberField, textOf } from "../../ui/fields";
import { bytes } from "../../ui/format";
import { placeOf } from "./text";

const post = async <T,>(path: string) => (await (await send("POST", path)).json()) as T;
const nodeText = (one: api.PlacedNode) => `node ${one.node}${placeOf(one) ? ` in ${placeOf(one)}` : ""}`;
export const votersOf = ({ voters, members }: api.Shard) => voters ?? members;

export function splitShard(shard: api.Shard): Action {
  const [first, last] = shard.buckets as [number, number];
  const pathOf = (values: FormData) => `/shards/${shard.shard}/split?at=${textOf(values, "at")}`;
  return {
    verb: "Split",
    title: `Split shard ${shard.shard}`,
    fields: <NumberField name="at" label="First bucket of the upper half" value={Math.ceil((first + last) / 2)} min={first + 1} max={last} required />,
    preview: (values) => dryRun("POST", pathOf(values)),
    run: async (values) => `Split ${(await post<api.Cut>(pathOf(values))).id} has begun.`,
  };
}

export function mergeShards(shard: api.Shard, other: api.Shard): Action {
  const path = `/shards/${shard.shard}/merge?with=${other.shard}`;
  return {
    verb: `Merge with shard ${other.shard}`,
    title: `Merge with shard ${other.shard}`,
    preview: () => dryRun("POST", path),
    run: async () => `Merge ${(await post<api.Cut>(path)).id} has begun.`,
  };
}

// Returns the nodes that can take a replica of the shard.
export function targetsOf(shard: api.Shard, placed: api.PlacedNode[]): api.PlacedNode[] {
  return placed.filter(({ node, state }) => state === "live" && !votersOf(shard).includes(node));
}

export function moveReplica(shard: api.Shard, from: number, placed: api.PlacedNode[]): Action {
  const targets = targetsOf(shard, placed).sort((a, b) => a.replicas - b.replicas);
  const pathOf = (values: FormData) => `/shards/${shard.shard}/move?from=${from}&to=${textOf(values, "to")}`;
  return {
    verb: "Move",
    title: `Move the replica on node ${from}`,
    fields: <ChoiceField name="to" label="To" choices={targets.map((one) => ({ value: String(one.node), text: `${nodeText(one)}, with ${one.replicas} replicas` }))} />,
    preview: (values) => dryRun("POST", pathOf(values)),
    run: async (values) => `Move ${(await post<api.Move>(pathOf(values))).id} has begun.`,
  };
}

export function cancelWork(what: "move" | "split" | "merge", id: number): Action {
  return {
    verb: "Stop",
    title: `Stop ${what} ${id}`,
    preview: () => ({ effects: [`The ${what} is cancelled, unless it has taken effect already. The cluster may begin another by itself, unless it is paused.`] }),
    run: async () => {
      await send("DELETE", `/balance/moves/${id}`);
      return `The ${what} is being cancelled.`;
    },
  };
}

export const pauseBalancing: Action = {
  verb: "Pause",
  title: "Pause moves, splits and merges",
  preview: () => ({ effects: ["The cluster begins no move, split or merge by itself, and so does not replace the replicas of a dead node.", "Work that is under way goes on."] }),
  run: async () => (await post("/balance/pause"), "The cluster is paused."),
};

export const resumeBalancing: Action = {
  verb: "Resume",
  title: "Resume moves, splits and merges",
  preview: () => ({ effects: ["The cluster begins all kinds of work by itself again."] }),
  run: async () => (await post("/balance/resume"), "The cluster has resumed its work."),
};

export function decommission(node: number): Action {
  const path = `/nodes/${node}/decommission`;
  return {
    verb: "Decommission",
    title: `Decommission node ${node}`,
    preview: async () => {
      const { replicas, bytes: size, blockers } = await post<api.Decommission>(`${path}?dry-run=true`);
      return { effects: [`Other nodes take over its ${replicas} replicas with ${bytes(size)}.`, "It then leaves the cluster for good. Until then you can keep it."], blockers };
    },
    run: async () => (await post(path), `Node ${node} is being decommissioned.`),
  };
}

export function recommission(node: number): Action {
  return {
    verb: "Keep",
    title: `Keep node ${node}`,
    preview: () => ({ effects: ["Its decommission ends, and it may get replicas again."] }),
    run: async () => (await send("DELETE", `/nodes/${node}/decommission`), `Node ${node} stays in the cluster.`),
  };
}
