// How the cluster is. It asks nothing that needs a quorum, and each part goes on when another has no answer.
import { useEffect, useState } from "preact/hooks";
import { may } from "../../api/session";
import type * as api from "../../api/types";
import { linkTo, place } from "../../router";
import { ActionHost } from "../../ui/action";
import { usePoll } from "../../ui/poll";
import { Alerts } from "./alerts";
import { ask, type Cluster, type Placement } from "./api";
import { Applications } from "./applications";
import { Capacity } from "./capacity";
import { Charts } from "./charts";
import "./cluster.css";
import { Doctor, doctorEveryMs, FirstFinding } from "./doctor";
import { Events } from "./events";
import { Log } from "./log";
import { MemberList } from "./member_list";
import { Members } from "./members";
import { Merging } from "./merging";
import { Nodes } from "./nodes";
import { Moves, ShardMap } from "./placement";
import { Protection } from "./protection";
import { Queries } from "./queries";
import { ShardPage } from "./shard";
import { ShardList } from "./shard_list";
import { Shards } from "./shards";
import { Slow } from "./slow";
import { Statements } from "./statements";
import { Summary } from "./summary";
import { Tasks } from "./tasks";
import { isOptional, usedParts } from "./used_parts";
import { Verdict, type Seen } from "./verdict";

const parts = [
  { part: "nodes", title: "Nodes" },
  { part: "doctor", title: "Doctor" },
  { part: "alerts", title: "Alerts" },
  { part: "queries", title: "Queries" },
  { part: "charts", title: "Charts" },
  { part: "capacity", title: "Capacity" },
  { part: "events", title: "Events" },
  { part: "log", title: "Log" },
  { part: "members", title: "Members" },
  // These appear once they have something to show, so they come last and move no other tab.
  { part: "applications", title: "Applications" },
  { part: "merging", title: "Merging" },
  { part: "protection", title: "Protection" },
];
const everyMs = 1000;
// The node waits up to a second for others that are silent before it describes the cluster. Of its shards it tells at once who leads
// them, so a dead leader's successor is seen earlier there.
const shardsEveryMs = 700;
const usedPartsEveryMs = 30_000;
const alertsEveryMs = 5000;
const alertsTimeoutMs = 5000; // Without a leader the node first waits for the newest accounts.
const placementTimeoutMs = 4000; // A node of an elastic cluster asks the leader before it answers by itself.
// A cluster with more nodes or shards than these gets a list of its shards instead of a map.
const mapNodesMax = 12;
const mapShardsMax = 64;
// Each question makes the node ask all others, so the page asks once a second for so many nodes, and less often for more.
const nodesAtFullPace = 12;
const doctorTimeoutMs = 15_000;
const firstGroup = 1; // Its leader is the cluster's.

async function look(ended: AbortSignal): Promise<Seen> {
  const cluster = await ask<Cluster>("/cluster", ended);
  return { cluster, at: Date.now() / 1000 };
}

async function lookAtPlacement(ended: AbortSignal): Promise<Placement> {
  const [{ nodes }, balance] = await Promise.all([
    ask<api.Nodes>("/nodes", ended, placementTimeoutMs),
    ask<api.Balance>("/balance", ended, placementTimeoutMs),
  ]);
  return { nodes, balance };
}

export default function ClusterPage() {
  const { params } = place.value;
  const [slowdown, setSlowdown] = useState(1);
  const polled = usePoll(look, slowdown * everyMs, [slowdown]);
  const size = polled.value?.cluster.nodes.length ?? 1;
  useEffect(() => setSlowdown(Math.ceil(size / nodesAtFullPace)), [size]);
  const elastic = !!polled.value?.cluster.elastic;
  const { value: shards, error: noShards } = usePoll((ended) => ask<api.Shard[]>("/shards", ended, elastic ? placementTimeoutMs : undefined), slowdown * shardsEveryMs, [elastic, slowdown]);
  const placed = usePoll(async (ended) => (elastic ? lookAtPlacement(ended) : undefined), slowdown * everyMs, [elastic, slowdown]);
  const placement = placed.error ? undefined : placed.value;
  const [changes, setChanges] = useState(0);
  // Each refusal is a record of the audit log, so users without the right ask only on the page of the alerts.
  const asks = may("operate") || params["part"] === "alerts";
  const alerts = usePoll(async (ended) => (asks ? ask<api.Alerts>("/alerts", ended, alertsTimeoutMs) : undefined), alertsEveryMs, [asks, changes]);
  const first = noShards ? undefined : shards?.find(({ group }) => group === firstGroup);
  const seen = polled.value && first ? { ...polled, value: { ...polled.value, cluster: { ...polled.value.cluster, leader: first.leader } } } : polled;
  const cluster = seen.value?.cluster;
  const now = parts.find(({ part }) => part === params["part"]) ?? parts[0]!;
  const part = params["part"] === "shard" && elastic ? "shard" : now.part;
  const examines = may("operate") && part === "nodes";
  const doctor = usePoll(async (ended) => (examines ? ask<api.Diagnosis>("/doctor", ended, doctorTimeoutMs) : undefined), slowdown * doctorEveryMs, [examines, slowdown]);
  const used = usePoll(usedParts, slowdown * usedPartsEveryMs, [slowdown]).value;
  const tabs = parts.filter((one) => one === now || !isOptional(one.part) || used?.includes(one.part));
  const fitsMap = (cluster?.nodes.length ?? 0) <= mapNodesMax && (shards?.length ?? 0) <= mapShardsMax;
  return (
    <div class="cluster">
      <header class="row">
        <h1>Cluster</h1>
        <nav aria-label="Parts of this page" class="choice" aria-busy={!used}>
          {tabs.map((one) => (
            <a key={one.part} href={linkTo("cluster", { part: one.part })} aria-current={one === now ? "page" : undefined}>{one.title}</a>
          ))}
        </nav>
      </header>
      <Verdict seen={seen} shards={shards?.length} alerts={(!alerts.error && alerts.value?.alerts) || []} placement={placement} />
      <ActionHost />
      {part === "shard" && cluster && shards && <ShardPage id={Number(params["id"])} cluster={cluster} shards={shards} placement={placement} />}
      {part === "nodes" && (
        <>
          <FirstFinding diagnosis={doctor.error ? undefined : doctor.value} />
          {cluster && <Summary cluster={cluster} shards={shards} />}
          {cluster && <Nodes cluster={cluster} shards={(!noShards && shards) || []} placed={placement?.nodes ?? []} />}
          {!elastic && shards && shards.length > 1 && <Shards shards={shards} />}
          {elastic && cluster && shards && (fitsMap ? <ShardMap cluster={cluster} shards={shards} placed={placement?.nodes} /> : <ShardList cluster={cluster} shards={shards} />)}
          {placement && <Moves balance={placement.balance} />}
          <Tasks />
        </>
      )}
      {part === "alerts" && <Alerts polled={alerts} refresh={() => setChanges((count) => count + 1)} />}
      {part === "queries" && (
        <>
          <Queries everyMs={slowdown * everyMs} />
          <Statements />
          <Slow />
        </>
      )}
      {part === "applications" && <Applications />}
      {part === "merging" && <Merging conflictsOf={params["conflicts"]} />}
      {part === "protection" && <Protection />}
      {part === "charts" && <Charts cluster={cluster} params={params} />}
      {part === "doctor" && <Doctor />}
      {part === "capacity" && <Capacity />}
      {part === "events" && <Events before={Number(params["before"]) || 0} />}
      {part === "log" && cluster && <Log cluster={cluster} node={Number(params["node"]) || cluster.node} />}
      {part === "members" && cluster && <><MemberList cluster={cluster} placed={placement?.nodes} /><Members cluster={cluster} placed={placement?.nodes} /><Tasks /></>}
    </div>
  );
}
