// The shards of the dataset and who leads each. A cluster with one shard has nothing to say here.
import type * as api from "../../api/types";
import { bytes, count } from "../../ui/format";
import { Cell, Row, Table } from "./table";

const columns = [
  { title: "Shard" }, { title: "Leader" }, { title: "Members" }, { title: "Quads", number: true },
  { title: "On disk", number: true }, { title: "Behind", number: true },
];

export function Shards({ shards }: { shards: api.Shard[] }) {
  return (
    <section aria-labelledby="shards">
      <h2 id="shards">Shards</h2>
      <Table label="Shards" columns={columns}>
        {shards.map(({ shard, leader, members, quads, bytes: size, lag }) => (
          <Row key={shard} marked={leader === undefined}>
            <Cell title="Shard">{shard}</Cell>
            <Cell title="Leader">{leader === undefined ? <strong class="attention">none</strong> : `node ${leader}`}</Cell>
            <Cell title="Members">{members.join(", ")}</Cell>
            <Cell title="Quads" number>{count(quads)}</Cell>
            <Cell title="On disk" number>{size === 0 ? "–" : bytes(size)}</Cell>
            <Cell title="Behind" number>{lag === undefined ? "–" : count(lag)}</Cell>
          </Row>
        ))}
      </Table>
      <p class="soft">This is the view of this node. Sizes are estimates, without the log and what was written last. The lag of the slowest follower is known only for the shards that this node leads.</p>
    </section>
  );
}
