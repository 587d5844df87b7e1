// What all nodes, or one of them, have measured in the last hour, six hours or day.
import { useMemo } from "preact/hooks";
import type * as api from "../../api/types";
import { go, linkTo } from "../../router";
import { Chart } from "../../ui/chart";
import { usePoll } from "../../ui/poll";
import { ask, type Cluster } from "./api";
import { chartsOf, namesOf, timesOf, topics } from "./charts_table";
import { askCoverage, lackingAt } from "./coverage";
import { Missing, Unanswered, Waiting } from "./missing";
import { NodeChoice } from "./node_choice";
import { clock, nodes } from "./text";

const spans = [
  { hours: "0.25", title: "15 minutes", everyMs: 10_000 },
  { hours: "1", title: "Hour", everyMs: 15_000 },
  { hours: "6", title: "6 hours", everyMs: 60_000 },
  { hours: "24", title: "Day", everyMs: 60_000 },
];
const timeoutMs = 15_000;
const narrowest = 240; // A chart is at least so many seconds wide.

export function Charts({ cluster, params }: { cluster: Cluster | undefined; params: Record<string, string> }) {
  const span = spans.find(({ hours }) => hours === params["hours"]) ?? spans[0]!;
  const chosen = topics.find(({ topic }) => topic === params["topic"]) ?? topics[0]!;
  const node = Number(params["node"]) || 0;
  const seconds = Number(span.hours) * 3600;
  const path = `/cluster/history?seconds=${seconds}&names=${namesOf(chosen.rows).join(",")}${node ? `&node=${node}` : ""}`;
  const { value, error } = usePoll(async (ended) => {
    const [history, coverage] = await Promise.all([ask<api.ClusterHistory>(path, ended, timeoutMs), node ? undefined : askCoverage(seconds, ended, timeoutMs)]);
    return { path, history, coverage };
  }, span.everyMs, [path]);
  const history = value?.path === path ? value.history : undefined;
  const times = useMemo(() => (history ? timesOf(history) : []), [history]);
  const charts = useMemo(() => (history ? chartsOf(chosen.rows, history) : []), [history]);
  const members = cluster?.nodes.map((one) => one.node) ?? [];
  const lacking = useMemo(() => (value?.coverage ? lackingAt(times, value.coverage, members) : []), [times, members.join()]);
  const incomplete = useMemo(() => lacking.map((list) => (list.length > 0 ? `without ${nodes(list)}` : "")), [lacking]);
  // A young cluster has less than was asked for.
  const first = Math.min(...(history?.series ?? []).map(({ values }) => values.findIndex((one) => one !== null)).filter((at) => at >= 0));
  const width = Math.min(seconds, Math.max(narrowest, (times.at(-1) ?? 0) - (times[first] ?? 0)));
  const choice = (name: string, one: string, title: string, current: boolean) => (
    <a key={one} href={linkTo("cluster", { ...params, [name]: one })} aria-current={current ? "true" : undefined}>{title}</a>
  );
  return (
    <section aria-labelledby="charts">
      <div class="row">
        <h2 id="charts">Charts</h2>
        <NodeChoice label="of" cluster={cluster} node={node} all choose={(one) => go("cluster", { ...params, node: String(one) })} />
        <nav aria-label="Topic" class="choice">
          {topics.filter(({ elastic }) => !elastic || cluster?.elastic).map((one) => choice("topic", one.topic, one.title, one === chosen))}
        </nav>
        <nav aria-label="Time" class="choice">{spans.map((one) => choice("hours", one.hours, one.title, one === span))}</nav>
      </div>
      {error ? <Missing what="charts" error={error} /> : !history ? <Waiting /> : <Unanswered page={history} />}
      <Shaded times={times} lacking={lacking} />
      <div class="charts">{charts.map((one) => <Chart key={one.title} span={width} times={times} incomplete={incomplete} {...one} />)}</div>
    </section>
  );
}

function Shaded({ times, lacking }: { times: number[]; lacking: number[][] }) {
  const last = lacking.findLastIndex((list) => list.length > 0);
  if (last < 0) return null;
  const all = [...new Set(lacking.flat())].sort((a, b) => a - b);
  return (
    <p role="note">
      The shaded periods, up to {clock(times[last]!)}, lack the samples of {nodes(all)}. A node has none from before its last start, so the totals there may be too low.
    </p>
  );
}
