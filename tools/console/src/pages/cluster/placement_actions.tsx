// What an operator does to the shards and the nodes of an elastic cluster.
import { getJson, send } from "../../api/http";
import type { Action } from "../../ui/action";
import { ChoiceField, NumberField, textOf } from "../../ui/fields";
import { bytes, count } from "../../ui/format";
import type { Cut, Move, PlacedNode, Shard } from "./api";

const post = async <T,>(path: string) => (await (await send("POST", path)).json()) as T;
const sizeOf = ({ quads, bytes: size }: Shard) => `${count(quads)} quads in ${bytes(size)}`;
const nodeText = ({ node, zone }: PlacedNode) => `node ${node}${zone ? ` in the zone ${zone}` : ""}`;
export const votersOf = ({ voters, members }: Shard) => voters ?? members;

function busyWith({ shard, move, cut }: Shard): string[] {
  if (move) return [`Shard ${shard} is being moved.`];
  return cut ? [`Shard ${shard} is being ${cut.type === "split" ? "split" : "merged"}.`] : [];
}

export function splitShard(shard: Shard): Action {
  const [first, last] = shard.buckets;
  return {
    verb: "Split",
    title: `Split shard ${shard.shard}`,
    fields: <NumberField name="at" label="First bucket of the upper half" value={Math.ceil((first + last) / 2)} min={first + 1} max={last} required />,
    preview: (values) => {
      const at = Number(textOf(values, "at"));
      return {
        effects: [
          `It has ${sizeOf(shard)}. It keeps the buckets ${first}–${at - 1}, and a new shard takes ${at}–${last}.`,
          "Both begin on the same nodes, and the cluster may then move them. Requests to the shard wait briefly.",
        ],
        blockers: busyWith(shard),
      };
    },
    run: async (values) => `Split ${(await post<Cut>(`/shards/${shard.shard}/split?at=${textOf(values, "at")}`)).id} has begun.`,
  };
}

export function mergeShards(shard: Shard, other: Shard): Action {
  const moves = votersOf(shard).filter((node) => !votersOf(other).includes(node)).length;
  const buckets = [...shard.buckets, ...other.buckets];
  return {
    verb: `Merge with shard ${other.shard}`,
    title: `Merge with shard ${other.shard}`,
    preview: () => ({
      effects: [
        `Shard ${(shard.buckets[0] < other.buckets[0] ? shard : other).shard} takes the buckets ${Math.min(...buckets)}–${Math.max(...buckets)}, with ${count(shard.quads + other.quads)} quads.`,
        moves === 0 ? "Both shards lie on the same nodes, so nothing is copied." : `First ${moves === 1 ? "one replica is" : `${moves} replicas are`} moved, so that both lie on the same nodes.`,
      ],
      blockers: [...busyWith(shard), ...busyWith(other)],
    }),
    run: async () => `Merge ${(await post<Cut>(`/shards/${shard.shard}/merge?with=${other.shard}`)).id} has begun.`,
  };
}

// Returns the nodes that can take a replica of the shard.
export function targetsOf(shard: Shard, placed: PlacedNode[]): PlacedNode[] {
  return placed.filter(({ node, state }) => state === "live" && !votersOf(shard).includes(node));
}

export function moveReplica(shard: Shard, from: number, placed: PlacedNode[]): Action {
  const targets = targetsOf(shard, placed).sort((a, b) => a.replicas - b.replicas);
  return {
    verb: "Move",
    title: `Move the replica on node ${from}`,
    fields: <ChoiceField name="to" label="To" choices={targets.map((one) => ({ value: String(one.node), text: `${nodeText(one)}, with ${one.replicas} replicas` }))} />,
    preview: (values) => {
      const to = targets.find(({ node }) => String(node) === textOf(values, "to"))!;
      const shares = placed.some(({ node, zone }) => zone !== "" && zone === to.zone && node !== from && votersOf(shard).includes(node));
      return {
        effects: [
          `The cluster copies ${sizeOf(shard)} to ${nodeText(to)}, and then deletes the replica on node ${from}. The shard serves meanwhile.`,
          ...(to.disk_free_bytes === undefined ? [] : [`Node ${to.node} has room for ${bytes(to.disk_free_bytes)}.`]),
          ...(shares ? [`The zone ${to.zone} has another replica of this shard already.`] : []),
        ],
        blockers: busyWith(shard),
      };
    },
    run: async (values) => `Move ${(await post<Move>(`/shards/${shard.shard}/move?from=${from}&to=${textOf(values, "to")}`)).id} has begun.`,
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
      const { replicas, bytes: size, blockers } = await post<{ replicas: number; bytes: number; blockers: string[] }>(`${path}?dry-run=true`);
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

// These two concern the node that serves the page, in any kind of cluster.
export function drain(node: number): Action {
  return {
    verb: "Drain",
    title: `Drain node ${node}`,
    preview: async () => {
      const [{ leads }, stop] = await Promise.all([getJson<{ leads: number }>("/drain"), fetch("/stopz", { cache: "no-store" })]);
      return {
        effects: [
          `It hands over the ${leads} groups that it leads, and tells load balancers that it is not ready. It keeps its replicas and its votes.`,
          stop.ok ? "It could then be stopped without costing any group its majority." : `Do not stop it afterwards, because ${(await stop.text()).trim()}`,
        ],
      };
    },
    run: async () => (await post("/drain"), `Node ${node} is out of service.`),
  };
}

export function undrain(node: number): Action {
  return {
    verb: "Undrain",
    title: `Undrain node ${node}`,
    preview: () => ({ effects: ["It reports that it is ready again, and may lead."] }),
    run: async () => (await send("DELETE", "/drain"), `Node ${node} is back in service.`),
  };
}
