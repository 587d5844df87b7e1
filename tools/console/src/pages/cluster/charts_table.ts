// The charts and the metrics (docs/metrics.md) that they are made of. A new chart is a row here.
import type * as api from "../../api/types";
import type { Line } from "../../ui/chart";
import { bytes, count, duration } from "../../ui/format";

type Statistic = api.ClusterSeries["statistic"];

// A metric with labels has a line for each of their values, which follow its label here.
type Source = [label: string, metric: string, statistic: Statistic];
type Row = [title: string, format: (value: number) => string, sources: Source[]];

const few = (value: number) => (value >= 100 ? count(Math.round(value)) : String(Number(value.toPrecision(2))));
const seconds = (value: number) => (value < 0.01 ? `${few(value * 1000)} ms` : duration(value * 1000));
const percent = (value: number) => `${few(100 * value)} %`;
const percentiles = (metric: string): Source[] => (["p50", "p90", "p99"] as const).map((one) => [one, `quadraft_${metric}_seconds`, one]);
const rate = (label: string, metric: string): Source => [label, `quadraft_${metric}_total`, "rate"];
// Every node reports the figures of the cluster, so their sum would count them many times.
const highest = (label: string, metric: string): Source => [label, `quadraft_${metric}`, "max"];

export const topics: { topic: string; title: string; elastic?: boolean; rows: Row[] }[] = [
  {
    topic: "requests",
    title: "Requests",
    rows: [
      ["Queries a second", few, [rate("queries", "queries")]],
      ["Updates a second", few, [["updates", "quadraft_update_duration_seconds", "rate"]]],
      ["Errors a second", few, [rate("queries", "query_errors"), rate("updates", "update_errors")]],
      ["Time of queries", seconds, percentiles("query_duration")],
      ["Time of updates", seconds, percentiles("update_duration")],
      ["Clients' bytes a second", bytes, [rate("received", "http_received_bytes"), rate("sent", "http_sent_bytes")]],
    ],
  },
  {
    topic: "engine",
    title: "Query engine",
    rows: [
      ["Phases of queries, median", seconds, [["", "quadraft_query_phase_duration_seconds", "p50"]]],
      ["Phases of queries, p99", seconds, [["", "quadraft_query_phase_duration_seconds", "p99"]]],
      ["Time a second in each phase", seconds, [["", "quadraft_query_phase_duration_seconds", "busy"]]],
      ["Operators of large plans, median", seconds, [["", "quadraft_query_operator_duration_seconds", "p50"]]],
      ["Operators of large plans, p99", seconds, [["", "quadraft_query_operator_duration_seconds", "p99"]]],
      ["Time a second in each operator", seconds, [["", "quadraft_query_operator_duration_seconds", "busy"]]],
    ],
  },
  {
    topic: "replication",
    title: "Replication",
    rows: [
      ["Time of commits", seconds, percentiles("raft_commit_duration")],
      ["Time of the log's syncs", seconds, percentiles("log_sync_duration")],
      ["Entries that a follower is behind, at most", few, [highest("behind", "raft_peer_lag_entries")]],
      ["Adaptive times, at most", seconds, [highest("election timeout", "raft_election_timeout_seconds"), highest("heartbeat", "raft_heartbeat_interval_seconds")]],
      ["Requests for votes a second", few, [rate("", "raft_vote_requests")]],
      ["Bytes a second between nodes", bytes, [rate("sent", "peer_sent_bytes")]],
    ],
  },
  {
    topic: "resources",
    title: "Resources",
    rows: [
      ["Processors in use", few, [["all nodes", "process_cpu_seconds_total", "rate"], ["busiest node", "process_cpu_seconds_total", "max"]]],
      ["Load of the busiest node", percent, [highest("load", "processor_share")]],
      ["Memory", bytes, [["all", "process_resident_memory_bytes", "sum"], ["queries", "quadraft_queries_memory_bytes", "sum"], ["largest node", "process_resident_memory_bytes", "max"]]],
      ["Disk free", bytes, [["free", "quadraft_disk_free_bytes", "sum"]]],
      ["Bytes written a second", bytes, [rate("", "disk_written_bytes")]],
      ["Bytes read a second", bytes, [rate("", "disk_read_bytes")]],
    ],
  },
  {
    topic: "shards",
    title: "Shards",
    elastic: true,
    rows: [
      ["Shards", few, [highest("shards", "cluster_shards")]],
      ["Shards in trouble", few, [highest("no majority", "cluster_shards_without_majority"), highest("under-replicated", "cluster_shards_under_replicated")]],
      ["Moves, splits and merges", few, [highest("moves", "cluster_moves_running"), highest("splits and merges", "cluster_cuts_running"), highest("waiting", "cluster_moves_waiting")]],
      ["Nodes", few, [highest("present", "cluster_nodes"), highest("wanted", "cluster_nodes_wanted")]],
      ["Size of all stores", bytes, [["stores", "quadraft_kv_size_bytes", "sum"]]],
    ],
  },
];

export function namesOf(rows: Row[]): string[] {
  return [...new Set(rows.flatMap(([, , sources]) => sources.map(([, metric]) => metric)))];
}

export function timesOf({ series, end, step_s: step }: api.ClusterHistory): number[] {
  const length = Math.max(0, ...series.map(({ values }) => values.length));
  return Array.from({ length }, (_, i) => end - (length - 1 - i) * step);
}

export function chartsOf(rows: Row[], history: api.ClusterHistory): { title: string; format: Row[1]; lines: Line[] }[] {
  const linesOf = ([label, metric, wanted]: Source): Line[] =>
    history.series
      .filter(({ name, statistic }) => name === metric && statistic === wanted)
      .map(({ labels, values }) => ({ label: [label, ...Object.values(labels)].join(" ").trim(), values: values as Line["values"] }));
  return rows.map(([title, format, sources]) => ({ title, format, lines: sources.flatMap(linesOf) }));
}
