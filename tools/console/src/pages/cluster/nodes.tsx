// Every member: what it does, and what it has left.
import { useState } from "preact/hooks";
import type * as api from "../../api/types";
import { linkTo } from "../../router";
import { bytes, count } from "../../ui/format";
import type { Cluster } from "./api";
import { daySeconds, lagMax, renewDays } from "./findings";
import { Cell, Row, Table } from "./table";
import { age, capital, consoleAt, day, placeOf } from "./text";

const columns = [
  { title: "Node" }, { title: "State" }, { title: "Behind", number: true }, { title: "Queries", number: true },
  { title: "Memory", number: true }, { title: "Disk free", number: true }, { title: "Up", number: true }, { title: "Version" },
];
const certified = [...columns, { title: "Certificates end" }]; // Without TLS there are none.

const foldedRows = 12; // A larger cluster shows only so many nodes at first, with those in trouble at the top.

const isLow = ({ disk }: api.ClusterNode) => !!disk && (!!disk.read_only || (disk.free_bytes ?? Infinity) < (disk.total_bytes ?? 0) / 10);
const troubleOf = (one: api.ClusterNode) => (!one.answers ? 2 : Number(isLow(one) || (one.lag ?? 0) > lagMax || !!one.draining));

export function Nodes({ cluster, shards, placed }: { cluster: Cluster; shards: api.Shard[]; placed: api.PlacedNode[] }) {
  const [opened, setOpened] = useState<number>();
  const [unfolded, setUnfolded] = useState(false);
  const many = cluster.nodes.length > foldedRows;
  const rows = many && !unfolded ? [...cluster.nodes].sort((a, b) => troubleOf(b) - troubleOf(a)).slice(0, foldedRows) : cluster.nodes;
  const places = new Map(placed.map((one) => [one.node, placeOf(one)]));
  const shown = cluster.nodes.some((one) => one.certificates?.length) ? certified : columns;
  const toggle = (node: number) => setOpened(opened === node ? undefined : node);
  return (
    <section aria-labelledby="nodes">
      <h2 id="nodes">Nodes</h2>
      <Table label="Nodes" columns={shown}>
        {rows.map((one) => (
          <NodeRow key={one.node} one={one} place={places.get(one.node)} cluster={cluster} shards={shards} columns={shown.length} opened={opened === one.node} toggle={() => toggle(one.node)} />
        ))}
      </Table>
      {many && <p><button onClick={() => setUnfolded(!unfolded)}>{unfolded ? `Show only ${foldedRows} nodes` : `Show all ${cluster.nodes.length} nodes`}</button></p>}
    </section>
  );
}

interface RowProps {
  one: api.ClusterNode;
  place: string | undefined;
  cluster: Cluster;
  shards: api.Shard[];
  columns: number;
  opened: boolean;
  toggle: () => void;
}

function NodeRow({ one, place, cluster, shards, columns: all, opened, toggle }: RowProps) {
  const { node, answers, disk, certificates = [] } = one;
  const next = certificates.reduce<number | undefined>((least, { ends }) => Math.min(least ?? ends, ends), undefined);
  return (
    <>
      <Row marked={!answers}>
        <Cell>
          <button class="quiet opens" aria-expanded={opened} onClick={toggle}>Node {node}</button>
          {place && <small class="soft breaks"> <bdi>{place}</bdi></small>}
          {node === cluster.node && <span class="soft"> (this one)</span>}
        </Cell>
        <Cell>{stateOf(one, cluster, shards)}</Cell>
        {answers ? (
          <>
            <Cell title="Behind" number><Marked when={(one.lag ?? 0) > lagMax}>{one.lag === undefined ? "–" : count(one.lag)}</Marked></Cell>
            <Cell title="Queries" number>{one.queries_running ?? "–"}</Cell>
            <Cell title="Memory" number>{one.memory_bytes === undefined ? "–" : bytes(one.memory_bytes)}</Cell>
            <Cell title="Disk free" number>
              <Marked when={isLow(one)}>{disk?.free_bytes === undefined ? "–" : bytes(disk.free_bytes)}</Marked>
            </Cell>
            <Cell title="Up" number>{one.uptime_s === undefined ? "–" : age(one.uptime_s)}</Cell>
            <Cell title="Version">{one.version ?? "–"}</Cell>
            {all === certified.length && (
              <Cell title="Certificates end" wide>
                <Marked when={next !== undefined && next < Date.now() / 1000 + renewDays * daySeconds}>{next === undefined ? "–" : day(next)}</Marked>
              </Cell>
            )}
          </>
        ) : (
          <td role="cell" class="wide soft" colSpan={all - 2}>{one.error?.replace(/^has not answered /, "") ?? "Nothing is known of it."}</td>
        )}
      </Row>
      {opened && (
        <tr role="row" class="details"><td role="cell" colSpan={all}><Details one={one} /></td></tr>
      )}
    </>
  );
}

function Marked({ when, children }: { when: boolean; children: string }) {
  return <span class={when ? "attention" : undefined}>{children}</span>;
}

function stateOf(one: api.ClusterNode, cluster: Cluster, shards: api.Shard[]) {
  if (!one.answers) return <strong class="attention">does not answer</strong>;
  const led = shards.filter(({ leader }) => leader === one.node).length;
  const said =
    (shards.length > 1 || cluster.elastic) && led > 0 ? <strong>leads {led} of {shards.length} shards</strong>
    : cluster.elastic && cluster.leader !== undefined ? "leads no shard"
    : one.node === cluster.leader ? <strong>leads</strong>
    : one.witness ? "witness"
    : one.votes === false ? "learner, without a vote"
    : one.role === "candidate" ? "wants to lead"
    : cluster.leader === undefined ? "waits for a leader"
    : "follows";
  return <>{said}{one.draining && ", out of service"}</>;
}

function Details({ one }: { one: api.ClusterNode }) {
  const { disk } = one;
  const place = consoleAt(one.http, "#/cluster");
  const facts: [string, unknown][] = [
    ["Other nodes reach it at", one.address],
    ["Clients reach it at", place ? <a href={place}>{one.http}</a> : one.http],
    ["See also", <><a href={linkTo("cluster", { part: "charts", node: String(one.node) })}>its charts</a>, <a href={linkTo("cluster", { part: "log", node: String(one.node) })}>its log</a></>],
    ["Commit of its program", one.commit],
    ["Term", one.term],
    ["Committed up to", one.commit_index === undefined ? undefined : count(one.commit_index)],
    ["Applied up to", one.applied_index === undefined ? undefined : count(one.applied_index)],
    ["Quads", one.quads === undefined ? undefined : count(one.quads)],
    ["Quads in its replicas", one.held_quads === undefined ? undefined : count(one.held_quads)],
    ["Digest of its data", one.digest && <code>{one.digest}</code>],
    ["Disk", disk?.total_bytes === undefined ? undefined : `${bytes(disk.free_bytes ?? 0)} of ${bytes(disk.total_bytes)} free`],
    ...(one.certificates ?? []).map(({ name, ends }): [string, unknown] => [`Certificate for ${name} expires`, day(ends)]),
  ];
  return (
    <dl class="facts">
      {facts.filter(([, value]) => value !== undefined && value !== "").map(([name, value]) => (
        <div key={name}><dt>{capital(name)}</dt><dd>{value as string}</dd></div>
      ))}
    </dl>
  );
}
