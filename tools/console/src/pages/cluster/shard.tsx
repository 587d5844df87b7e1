// One shard of an elastic cluster: its load, its replicas and its recent moves, with the buttons that
// split, merge and move it.
import type * as api from "../../api/types";
import { ActionButton } from "../../ui/action";
import { bytes, count } from "../../ui/format";
import type { Cluster, Placement } from "./api";
import { roleOf, troubleOf } from "./placement";
import { mergeShards, moveReplica, splitShard, targetsOf, votersOf } from "./placement_actions";
import { ShardLink } from "./shard_link";
import { Cell, Row, Table } from "./table";
import { clock, day, placeOf } from "./text";

export function ShardPage({ id, cluster, shards, placement }: { id: number; cluster: Cluster; shards: api.Shard[]; placement: Placement | undefined }) {
  const shard = shards.find((one) => one.shard === id);
  const successor = placement?.balance.ended_cuts.findLast((cut) => cut.type === "merge" && cut.shards.includes(id) && cut.into?.length)?.into?.[0];
  return (
    <section aria-labelledby="shard">
      <div class="row">
        <h2 id="shard">Shard {id}</h2>
        {shard && placement && <CutButtons shard={shard} shards={shards} />}
      </div>
      {shard ? <><Facts shard={shard} cluster={cluster} /><Replicas shard={shard} cluster={cluster} placed={placement?.nodes} /></>
        : successor !== undefined ? <p>It was merged into shard <ShardLink shard={successor} />.</p>
        : <p>The cluster has no such shard. A merge keeps only the number of the lower shard.</p>}
      {placement && <History id={id} balance={placement.balance} />}
    </section>
  );
}

function CutButtons({ shard, shards }: { shard: api.Shard; shards: api.Shard[] }) {
  const [first, last] = shard.buckets as [number, number];
  const neighbours = shards.filter(({ buckets }) => buckets[1] === first - 1 || buckets[0] === last + 1);
  return (
    <>
      {first < last && <ActionButton needs="operate" action={splitShard(shard)} />}
      {neighbours.map((other) => <ActionButton key={other.shard} needs="operate" action={mergeShards(shard, other)} />)}
    </>
  );
}

function Facts({ shard, cluster }: { shard: api.Shard; cluster: Cluster }) {
  const { move, cut } = shard;
  const work = move ? `move ${move.id}, ${move.stage ?? "starting"}` : cut && `${cut.type} ${cut.id}, ${cut.stage ?? "starting"}`;
  const known = (text: string) => (shard.reported === false ? "unknown" : text);
  const facts = {
    "State": troubleOf(cluster, shard.shard) ?? (shard.leader === undefined ? "no leader" : "serves"),
    "Under way": work || "nothing",
    "Buckets": shard.buckets.join("–"),
    "Raft group": String(shard.group),
    "Quads": known(count(shard.quads)),
    "Size of one replica": known(bytes(shard.bytes)),
    "Reads a second": known(count(Math.round(shard.reads_per_second ?? 0))),
    "Writes a second": known(count(Math.round(shard.writes_per_second ?? 0))),
  };
  return <dl class="facts card">{Object.entries(facts).map(([name, value]) => <div key={name}><dt>{name}</dt><dd>{value}</dd></div>)}</dl>;
}

const replicaColumns = [{ title: "Node" }, { title: "Role" }, { title: "Place" }, { title: "State of the node" }, { title: "Actions", hidden: true }];

function Replicas({ shard, cluster, placed = [] }: { shard: api.Shard; cluster: Cluster; placed: api.PlacedNode[] | undefined }) {
  const holders = cluster.nodes.filter(({ node }) => roleOf(shard, node));
  const movable = targetsOf(shard, placed).length > 0;
  return (
    <>
      <h2>Replicas</h2>
      <Table label="Replicas" columns={replicaColumns}>
        {holders.map(({ node, answers }) => {
          const known = placed.find((one) => one.node === node);
          return (
            <Row key={node} marked={!answers}>
              <Cell title="Node">{node}</Cell>
              <Cell title="Role">{roleOf(shard, node)}</Cell>
              <Cell title="Place"><bdi class="breaks">{(known && placeOf(known)) || "–"}</bdi></Cell>
              <Cell title="State of the node">{answers ? known?.state ?? "live" : <span class="attention">does not answer</span>}</Cell>
              <Cell wide><div class="buttons-cell">{movable && votersOf(shard).includes(node) && <ActionButton needs="operate" action={moveReplica(shard, node, placed)} />}</div></Cell>
            </Row>
          );
        })}
      </Table>
    </>
  );
}

const historyColumns = [{ title: "Ended" }, { title: "What" }, { title: "Kind" }, { title: "Outcome" }];

function describe(work: api.Move | api.Cut): string {
  if ("type" in work) return `${work.type} of shard ${work.shards.join(" and ")}${work.into?.length ? ` into ${work.into.join(" and ")}` : ""}`;
  return ["move", work.from !== undefined && `from node ${work.from}`, work.to !== undefined && `to node ${work.to}`].filter(Boolean).join(" ");
}

function History({ id, balance }: { id: number; balance: api.Balance }) {
  const cuts = balance.ended_cuts.filter(({ shards, into = [] }) => shards.includes(id) || into.includes(id));
  const ended = [...balance.ended.filter(({ shard }) => shard === id), ...cuts].sort((a, b) => (b.ended ?? 0) - (a.ended ?? 0) || b.id - a.id);
  return (
    <>
      <h2>History</h2>
      {ended.length > 0 && (
        <Table label="History" columns={historyColumns}>
          {ended.map((work) => (
            <Row key={work.id}>
              <Cell title="Ended">{work.ended ? `${day(work.ended)}, ${clock(work.ended)}` : "–"}</Cell>
              <Cell title="What">{describe(work)}</Cell>
              <Cell title="Kind">{work.kind}</Cell>
              <Cell title="Outcome"><span class="breaks">{work.outcome}{"error" in work && work.error && `: ${work.error}`}</span></Cell>
            </Row>
          ))}
        </Table>
      )}
      <p class="soft">{ended.length === 0 && "Nothing has happened to it lately. "}The present leader remembers the last 100 moves, and as many splits and merges, of the whole cluster.</p>
    </>
  );
}
