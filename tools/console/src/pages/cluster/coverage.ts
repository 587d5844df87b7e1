// Finds the points of the charts for which only some nodes have samples. A node keeps its samples in
// memory, so after its restart the totals of the past lack its share.
import type * as api from "../../api/types";
import { ask } from "./api";
import { timesOf } from "./charts_table";

// Every node has this counter. A rate begins one sample later than a gauge, so it covers both.
const metric = "quadraft_queries_total";

export function askCoverage(seconds: number, ended: AbortSignal, timeoutMs: number): Promise<api.ClusterHistory> {
  return ask<api.ClusterHistory>(`/cluster/history?seconds=${seconds}&names=${metric}&by=node`, ended, timeoutMs);
}

// Returns, for each of the times, the members without a sample. The list is empty where no node has
// one, since nothing is drawn there. Members that do not answer are left out, as the page names them anyway.
export function lackingAt(times: number[], coverage: api.ClusterHistory, members: number[]): number[][] {
  const answering = members.filter((member) => !coverage.unknown.some(({ node }) => node === member));
  const last = timesOf(coverage).length - 1;
  const sampledAt = (at: number) => new Set(coverage.series.filter(({ values }) => typeof values[at] === "number").map(({ node }) => node));
  return times.map((time) => {
    const at = Math.min(last, last - Math.round((coverage.end - time) / coverage.step_s));
    // The oldest point has gauges, but no rate yet.
    const sampled = [sampledAt(at), sampledAt(at + 1)].find(({ size }) => size > 0);
    return sampled ? answering.filter((member) => !sampled.has(member)) : [];
  });
}
