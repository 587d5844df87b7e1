// The shards of an elastic cluster that is too large for a column for each node. The shards in
// trouble come first, and the others in the order that the user chooses.
import { useState } from "preact/hooks";
import type * as api from "../../api/types";
import { bytes, count } from "../../ui/format";
import type { Cluster } from "./api";
import { troubleOf } from "./placement";
import { votersOf } from "./placement_actions";
import { ShardLink } from "./shard_link";
import { Cell, Row, Table } from "./table";

const pageRows = 50;
const loadOf = (shard: api.Shard) => (shard.reads_per_second ?? 0) + (shard.writes_per_second ?? 0);
const orders: Record<string, (shard: api.Shard) => number> = {
  load: (shard) => -loadOf(shard),
  size: (shard) => -shard.bytes,
  buckets: (shard) => shard.buckets[0]!,
  number: (shard) => shard.shard,
};
const columns = [
  { title: "Shard" }, { title: "State" }, { title: "Leader" }, { title: "Replicas on" }, { title: "Buckets", number: true },
  { title: "Quads", number: true }, { title: "Size", number: true }, { title: "Requests/s", number: true },
];

export function ShardList({ cluster, shards }: { cluster: Cluster; shards: api.Shard[] }) {
  const [order, setOrder] = useState("load");
  const [node, setNode] = useState(0);
  const [wanted, setWanted] = useState(0);
  const key = orders[order]!;
  const rows = shards
    .filter((shard) => node === 0 || votersOf(shard).includes(node))
    .map((shard) => ({ shard, trouble: troubleOf(cluster, shard.shard) ?? (shard.leader === undefined ? "no leader" : undefined) }))
    .sort((a, b) => Number(!a.trouble) - Number(!b.trouble) || key(a.shard) - key(b.shard) || a.shard.shard - b.shard.shard);
  const pages = Math.max(1, Math.ceil(rows.length / pageRows));
  const page = Math.min(wanted, pages - 1);
  return (
    <section aria-labelledby="placement">
      <div class="row">
        <h2 id="placement">Shards</h2>
        <label>
          Order by{" "}
          <select value={order} onChange={(event) => (setOrder(event.currentTarget.value), setWanted(0))}>
            {Object.keys(orders).map((name) => <option key={name}>{name}</option>)}
          </select>
        </label>
        <label>
          On{" "}
          <select value={node} onChange={(event) => (setNode(Number(event.currentTarget.value)), setWanted(0))}>
            <option value={0}>any node</option>
            {cluster.nodes.map((one) => <option key={one.node} value={one.node}>node {one.node}</option>)}
          </select>
        </label>
      </div>
      <Table label="Shards" columns={columns}>
        {rows.slice(page * pageRows, (page + 1) * pageRows).map(({ shard, trouble }) => {
          const known = (text: string) => (shard.reported === false ? "–" : text);
          const work = shard.move ? "moving" : shard.cut && (shard.cut.type === "split" ? "splitting" : "merging");
          return (
            <Row key={shard.shard} marked={!!trouble}>
              <Cell title="Shard"><ShardLink shard={shard.shard} /></Cell>
              <Cell title="State">{trouble ? <span class="attention">{trouble}</span> : work || "serves"}</Cell>
              <Cell title="Leader">{shard.leader === undefined ? "–" : `node ${shard.leader}`}</Cell>
              <Cell title="Replicas on">{votersOf(shard).join(", ")}</Cell>
              <Cell title="Buckets" number>{shard.buckets.join("–")}</Cell>
              <Cell title="Quads" number>{known(count(shard.quads))}</Cell>
              <Cell title="Size" number>{known(bytes(shard.bytes))}</Cell>
              <Cell title="Requests/s" number>{known(count(Math.round(loadOf(shard))))}</Cell>
            </Row>
          );
        })}
      </Table>
      <p class="row">
        <button disabled={page === 0} onClick={() => setWanted(page - 1)}>Previous</button>
        <button disabled={page === pages - 1} onClick={() => setWanted(page + 1)}>Next</button>
        <span class="soft">Page {page + 1} of {pages}, with {count(rows.length)} shards in all</span>
      </p>
    </section>
  );
}
