// What is wrong with the cluster, the worst first. The page's first sentence is the first of these, so each says what it is and what
// to do next. Texts hold no numbers that change by themselves: screen readers read them out whenever they change.
import type * as api from "../../api/types";
import { bytes, count } from "../../ui/format";
import type { Cluster, Placement } from "./api";
import { capital, day, nodes } from "./text";

export interface Finding {
  level: "bad" | "warn" | "note";
  what: string;
  next?: string;
}

export const lagMax = 10_000; // Entries; a node that is further behind is not ready either (GET /readyz).
const diskShareMin = 0.1;
export const daySeconds = 86_400;
export const renewDays = 21; // From then on the node's own log warns, too.
const urgentDays = 3;

export function findings(cluster: Cluster, now: number, shards: number | undefined, alerts: api.Alert[], placed?: Placement): Finding[] {
  const all = [
    ...quorum(cluster),
    ...problems(cluster),
    ...(placed ? placement(placed.balance) : []),
    ...silent(cluster, placed?.nodes ?? []),
    ...different(cluster.nodes, shards),
    ...cluster.nodes.flatMap((node) => [...disk(node), ...state(node)]),
    ...certificates(cluster.nodes, now),
    ...versions(cluster.nodes),
    ...firing(alerts),
  ];
  const order = { bad: 0, warn: 1, note: 2 };
  return all.sort((a, b) => order[a.level] - order[b.level]);
}

export function allIsWell(cluster: Cluster, shards = 1): string {
  if (cluster.nodes.length === 1) return "All is well. This node is the only one, so no other node has its data.";
  // The voters of the system group do not say how many nodes may fail there.
  if (cluster.elastic && cluster.nodes.some((node) => !node.answers)) return "All is well: every node that holds shards answers.";
  if (cluster.elastic) return `All is well: all ${cluster.nodes.length} nodes answer.`;
  const { spare } = votes(cluster);
  const may = spare === 0 ? "but none may fail" : `and ${spare === 1 ? "one" : spare} may fail`;
  const leader = shards > 1 ? "" : `node ${cluster.leader} leads, `; // Each of several shards has its own.
  return `All is well: ${leader}all ${cluster.nodes.length} nodes answer, ${may}.`;
}

function firing(alerts: api.Alert[]): Finding[] {
  const loud = alerts.filter(({ state, silence }) => state === "firing" && !silence);
  const names = [...new Set(loud.map(({ name }) => name))];
  if (names.length === 0) return [];
  const level = loud.some(({ labels }) => labels["severity"] === "critical") ? "bad" : "warn";
  return [{ level, what: names.length === 1 ? `The alert ${names[0]} fires.` : `These alerts fire: ${names.join(", ")}.` }];
}

// The node judges the cluster. This only leaves out what `quorum`, `silent` and `disk` say with the numbers of the nodes.
function problems(cluster: Cluster): Finding[] {
  const someSilent = cluster.nodes.some((node) => !node.answers);
  const saidElsewhere: Record<string, boolean> = {
    no_leader: quorum(cluster).length > 0,
    system_voter_missing: someSilent,
    full_disks: cluster.nodes.some((node) => disk(node).length > 0),
    under_replicated_shards: someSilent && !cluster.elastic,
  };
  const mild = ["under_replicated_shards", "system_voter_missing", "too_few_voters"];
  return (cluster.health?.problems ?? [])
    .filter(({ kind }) => !saidElsewhere[kind])
    .map(({ kind, what, next }): Finding => ({ level: mild.includes(kind) ? "warn" : "bad", what, next }));
}

function placement(balance: api.Balance): Finding[] {
  const found: Finding[] = [];
  for (const { bucket, shard } of balance.hot_buckets)
    found.push({ level: "warn", what: `Bucket ${bucket} of shard ${shard} has too many requests for one node.`, next: "A bucket cannot be split. Spread its requests over more subjects." });
  if (balance.nodes_wanted > balance.nodes)
    found.push({ level: "warn", what: "The cluster needs more nodes.", next: "Its data or its load has outgrown them. The page Capacity says which." });
  return found;
}

function votes(cluster: Cluster) {
  const voters = cluster.nodes.filter((node) => node.votes);
  const needed = Math.floor(voters.length / 2) + 1;
  const answering = voters.filter((node) => node.answers).length;
  return { voters: voters.length, needed, answering, spare: answering - needed };
}

function quorum(cluster: Cluster): Finding[] {
  const { voters, needed, answering } = votes(cluster);
  if (cluster.quorum && cluster.leader !== undefined) return [];
  if (answering >= needed)
    return [{
      level: "bad",
      what: "No node leads at the moment.",
      next: "The nodes elect one within a second. If this persists, they cannot reach each other: look at the network between them.",
    }];
  const gone = cluster.nodes.filter((node) => node.votes && !node.answers).map((node) => node.node);
  const missing = needed - answering;
  return [{
    level: "bad",
    what: `There is no quorum: ${answering} of ${voters} voting nodes ${answering === 1 ? "answers" : "answer"}, and ${needed} are needed.`,
    next: `Nothing is written now, and only queries that accept old data are answered. Start ${nodes(gone)} again${gone.length > missing ? `; ${missing === 1 ? "one" : missing} of them will do` : ""}.`,
  }];
}

function silent(cluster: Cluster, placed: api.PlacedNode[]): Finding[] {
  const gone = cluster.nodes.filter((node) => !node.answers).map((node) => node.node);
  if (gone.length === 0 || !cluster.quorum) return []; // Without a quorum the sentence about that names them.
  const { spare } = votes(cluster);
  const what = `${capital(nodes(gone))} ${gone.length === 1 ? "does" : "do"} not answer.`;
  if (cluster.health?.state === "unavailable") return [{ level: "bad", what, next: `Start ${nodes(gone)} again, and stop no other node.` }];
  const empty = gone.every((node) => placed.some((one) => one.node === node && one.replicas === 0));
  if (empty && spare > 0) {
    const voting = cluster.nodes.some((node) => node.votes && !node.answers);
    return [{ level: voting ? "warn" : "note", what, next: `No shard lacks a replica because of that. Start or decommission ${nodes(gone)}.` }];
  }
  if (cluster.elastic && spare > 0) return [{ level: "warn", what, next: `Start ${nodes(gone)} again, and stop no other node until the shards have all their replicas.` }];
  return [spare > 0
    ? { level: "warn", what, next: `The cluster still works, and another node may fail. Start ${nodes(gone)} again.` }
    : { level: "bad", what, next: `The cluster still works, but no other voting node may fail now. Start ${nodes(gone)} again.` }];
}

// Of one shard, the data is the same wherever the same entry was the last one applied.
function different(all: api.ClusterNode[], shards: number | undefined): Finding[] {
  if (shards !== 1) return [];
  const seen = new Map<number, api.ClusterNode>();
  for (const node of all) {
    if (!node.answers || node.witness || !node.digest || node.applied_index === undefined) continue;
    const other = seen.get(node.applied_index);
    if (other && other.digest !== node.digest)
      return [{
        level: "bad",
        what: `${capital(nodes([other.node, node.node]))} hold different data.`,
        next: "One of them is damaged. Keep its folder, and replace the one whose digest no other node has.",
      }];
    seen.set(node.applied_index, node);
  }
  return [];
}

function disk({ node, disk: its }: api.ClusterNode): Finding[] {
  if (its?.read_only)
    return [{ level: "bad", what: `The disk of node ${node} is full: updates that add data are refused.`, next: "Make room on it; nothing needs a restart then." }];
  if (its?.free_bytes === undefined || !its.total_bytes || its.free_bytes >= its.total_bytes * diskShareMin) return [];
  return [{ level: "warn", what: `The disk of node ${node} is nearly full.`, next: `Less than a tenth of ${bytes(its.total_bytes)} is free.` }];
}

// A cluster's certificates are mostly made together, so those that end on one day are one finding.
function certificates(members: api.ClusterNode[], now: number): Finding[] {
  const alike = new Map<string, { ends: number; holders: number[] }>();
  for (const { node, certificates: its = [] } of members) {
    for (const { name, ends } of its.filter((one) => one.ends < now + renewDays * daySeconds)) {
      const fate = `for ${name} ${ends < now ? "expired" : "expires"} on ${day(ends)}`;
      const known = alike.get(fate);
      alike.set(fate, { ends: Math.min(ends, known?.ends ?? ends), holders: [...(known?.holders ?? []), node] });
    }
  }
  return [...alike].map(([fate, { ends, holders }]) => ({
    level: ends < now + urgentDays * daySeconds ? "bad" : "warn",
    what: `On ${nodes(holders)} the certificate ${fate}.`,
    next: "Replace the file with a new certificate; the node loads it within half a minute.",
  }));
}

function state({ node, lag, draining, answers }: api.ClusterNode): Finding[] {
  const found: Finding[] = [];
  if (answers && lag !== undefined && lag > lagMax)
    found.push({
      level: "warn",
      what: `Node ${node} is more than ${count(lagMax)} entries behind.`,
      next: "It catches up by itself. If it does not, its disk or processor is too slow for the writes.",
    });
  if (draining) found.push({ level: "note", what: `Node ${node} is out of service, because an operator drained it.` });
  return found;
}

function versions(all: api.ClusterNode[]): Finding[] {
  const by = new Map<string, number[]>();
  for (const { node, version } of all) if (version) by.set(version, [...(by.get(version) ?? []), node]);
  if (by.size < 2) return [];
  const said = [...by].map(([version, numbers]) => `${version} on ${nodes(numbers)}`).join(", ");
  return [{ level: "note", what: `The nodes run different versions: ${said}.`, next: "Upgrade the others as well, one after the other." }];
}
