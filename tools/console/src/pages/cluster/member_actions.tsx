// What an operator does to the members of any kind of cluster.
import { dryRun } from "../../api/dry_run";
import { send } from "../../api/http";
import type { Action, Preview } from "../../ui/action";
import { NumberField, textOf, TextField } from "../../ui/fields";
import type { Cluster } from "./api";

export function drain(node: number): Action {
  const path = `/nodes/${node}/drain`;
  return {
    verb: "Drain",
    title: `Drain node ${node}`,
    preview: () => dryRun("POST", path),
    run: async () => (await send("POST", path), `Node ${node} is out of service.`),
  };
}

export function undrain(node: number): Action {
  return {
    verb: "Undrain",
    title: `Undrain node ${node}`,
    preview: () => ({ effects: ["It reports that it is ready again, and may lead."] }),
    run: async () => (await send("DELETE", `/nodes/${node}/drain`), `Node ${node} is back in service.`),
  };
}

export function cancelChange(id: number): Action {
  const path = `/members/changes/${id}`;
  return {
    verb: "Undo",
    title: `Undo change ${id} of the members`,
    preview: () => dryRun("DELETE", path),
    run: async () => (await send("DELETE", path), "The cluster has its earlier members again."),
  };
}

// In a classic cluster, only the leader takes these requests.
function previewOf(cluster: Cluster, effects: string[], blockers: string[] = []): Preview {
  const elsewhere = !cluster.elastic && cluster.leader !== cluster.node;
  return { effects, blockers: elsewhere ? ["Only the leader changes the members, so use its console."] : blockers };
}

const change = (parameters: Record<string, string>) => send("POST", `/members?${new URLSearchParams(parameters)}`);

export function addNode(cluster: Cluster): Action {
  const next = Math.max(...cluster.nodes.map(({ node }) => node)) + 1;
  return {
    verb: "Add a node",
    title: "Add a node",
    fields: (
      <>
        <NumberField name="node" label="Number" value={next} min={1} required />
        <TextField name="address" label="Address" hint="The HOST:PORT at which other nodes reach it. Start it with --join first." required />
      </>
    ),
    preview: (values) => {
      const node = Number(textOf(values, "node"));
      const gets = cluster.elastic ? "It gets its share of the shards." : "It gets all data, and has no vote until it is promoted.";
      const taken = cluster.nodes.some((one) => one.node === node) ? [`Node ${node} is a member already.`] : [];
      return previewOf(cluster, [`Node ${node} at ${textOf(values, "address")} becomes a member.`, gets], taken);
    },
    run: async (values) => {
      await change({ add: `${textOf(values, "node")}@${textOf(values, "address")}` });
      return `Node ${textOf(values, "node")} was added.`;
    },
  };
}

// Says how many voters there would be, and blocks the change if too few of them answer.
function previewOfVoters(cluster: Cluster, effect: string, node: number, votes: boolean): Preview {
  const voters = cluster.nodes.filter((one) => (one.node === node ? votes : one.votes));
  const needed = Math.floor(voters.length / 2) + 1;
  const answering = voters.filter(({ answers }) => answers).length;
  const blockers = answering < needed ? [`Only ${answering} of those voters would answer.`] : [];
  return previewOf(cluster, [effect, `The cluster then needs ${needed} of ${voters.length} voters.`], blockers);
}

export function promote(cluster: Cluster, node: number): Action {
  return {
    verb: "Promote",
    title: `Promote node ${node}`,
    preview: () => previewOfVoters(cluster, `Node ${node} gets a vote, provided that it has caught up.`, node, true),
    run: async () => (await change({ promote: String(node) }), `Node ${node} votes.`),
  };
}

export function remove(cluster: Cluster, node: number): Action {
  return {
    verb: "Remove",
    title: `Remove node ${node}`,
    preview: () => previewOfVoters(cluster, `Node ${node} leaves the cluster for good, and can then be stopped.`, node, false),
    run: async () => (await change({ remove: String(node) }), `Node ${node} was removed.`),
  };
}
