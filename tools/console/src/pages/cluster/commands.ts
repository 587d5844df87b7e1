// Shell commands that change the members (docs/operations.md). What stands in them comes from the cluster and is pasted into somebody's
// shell, so only addresses that are nothing but addresses go in.
import type * as api from "../../api/types";
import type { Cluster } from "./api";

export interface Command {
  what: string;
  text: string;
  note?: string;
}

const endpoint = /^https?:\/\/([A-Za-z0-9._-]+|\[[0-9A-Fa-f:.]+\])(:\d+)?$/;

// A command goes on with the next endpoint if one is down, and needs no more than that.
const endpointsMax = 2;

export function endpointOf(node: api.ClusterNode | undefined): string {
  return node?.http && endpoint.test(node.http) ? node.http : "ENDPOINT";
}

function endpoints(cluster: Cluster): string {
  const all = cluster.nodes.filter((one) => one.answers).map(endpointOf).filter((one) => one !== "ENDPOINT");
  return all.slice(0, endpointsMax).join(",") || "ENDPOINT";
}

export function forCluster(cluster: Cluster, placed: api.PlacedNode[]): Command[] {
  const where = `${placed.some(({ region }) => region) ? " --region REGION" : ""}${placed.some(({ zone }) => zone) ? " --zone ZONE" : ""}`;
  const e = endpoints(cluster);
  const next = Math.max(...cluster.nodes.map(({ node }) => node)) + 1;
  const note = cluster.elastic ? "It gets its share of the shards." : "It gets all data, and has no vote until it is promoted.";
  return [
    { what: "List the members", text: `quadraft ${cluster.elastic ? "node" : "member"} list -e ${e}` },
    { what: `Start a new node ${next}, on its own machine`, text: `quadraft start --node ${next} --join --listen HOST:PORT --http HOST:PORT --data FOLDER${where}` },
    { what: `Then add it to the cluster`, text: `quadraft member add ${next} HOST:PORT -e ${e}`, note },
  ];
}

export function forNode(one: api.ClusterNode, cluster: Cluster): Command[] {
  const { node } = one;
  const e = endpoints(cluster);
  const all: (Command | false)[] = [
    !cluster.elastic && one.votes === false && { what: "Give it a vote", text: `quadraft member promote ${node} -e ${e}`, note: "Do this once it has caught up." },
    one.answers && !!one.votes && !one.witness && node !== cluster.leader && { what: "Let it lead", text: `quadraft member transfer ${node} -e ${e}` },
    one.answers && !one.draining && {
      what: "Take it out of service, before it is stopped",
      text: `quadraft node drain -e ${endpointOf(one)}`,
      note: "Waits until it leads nothing.",
    },
    one.answers && !!one.draining && { what: "Take it back into service", text: `quadraft node undrain -e ${endpointOf(one)}` },
    { what: "It has moved to another address", text: `quadraft member update ${node} HOST:PORT -e ${e}` },
    {
      what: "It has lost its disk: another node takes its place",
      text: `quadraft member replace ${node} NUMBER HOST:PORT -e ${e}`,
      note: "The other one is new, and was started with --join.",
    },
    !cluster.elastic && cluster.nodes.length > 1 && { what: "Remove it for good", text: `quadraft member remove ${node} -e ${e}` },
    !!cluster.elastic && {
      what: "Move its replicas away, and remove it for good",
      text: `quadraft node decommission ${node} -e ${e}`,
      note: "With --dry-run it only says what would block that.",
    },
  ];
  return all.filter((command) => command !== false);
}
