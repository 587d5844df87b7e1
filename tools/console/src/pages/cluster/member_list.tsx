// Lists the members with their addresses and their part in the cluster.
import type { JSX } from "preact";
import type * as api from "../../api/types";
import { count } from "../../ui/format";
import type { Cluster } from "./api";
import { Cell, Row, Table } from "./table";
import { placeOf } from "./text";

const rowsMax = 200;
const common = [{ title: "Node" }, { title: "Role" }, { title: "State" }, { title: "Address for nodes" }, { title: "Address for clients" }];
const elastic = [...common, { title: "Place" }, { title: "Replicas", number: true }];

function roleOf(one: api.ClusterNode, cluster: Cluster): string {
  if (one.witness) return "witness";
  if (one.node === cluster.leader) return "leader";
  if (cluster.elastic) return one.votes ? "system voter" : "member";
  return one.votes ? "voter" : "learner, without a vote";
}

function stateOf(one: api.ClusterNode, placed: api.PlacedNode | undefined): string {
  const states = [!one.answers && "does not answer", one.draining && "drained", placed?.decommissioning && "decommissioning"];
  return states.filter(Boolean).join(", ") || "in service";
}

export function MemberList({ cluster, placed }: { cluster: Cluster; placed: api.PlacedNode[] | undefined }): JSX.Element {
  const places = new Map(placed?.map((one) => [one.node, one]));
  return (
    <section aria-labelledby="member-list">
      <h2 id="member-list">Members</h2>
      <Table label="Members" columns={cluster.elastic ? elastic : common}>
        {cluster.nodes.slice(0, rowsMax).map((one) => {
          const place = places.get(one.node);
          return (
            <Row key={one.node} marked={!one.answers}>
              <Cell title="Node">{one.node}</Cell>
              <Cell title="Role">{roleOf(one, cluster)}</Cell>
              <Cell title="State" wide><span class={one.answers ? undefined : "attention"}>{stateOf(one, place)}</span></Cell>
              <Cell title="For nodes" wide><code class="breaks">{one.address || "–"}</code></Cell>
              <Cell title="For clients" wide><code class="breaks">{one.http || "–"}</code></Cell>
              {cluster.elastic && <Cell title="Place"><bdi class="breaks">{(place && placeOf(place)) || "–"}</bdi></Cell>}
              {cluster.elastic && <Cell title="Replicas" number>{place ? count(place.replicas) : "–"}</Cell>}
            </Row>
          );
        })}
      </Table>
      {cluster.nodes.length > rowsMax && <p class="soft">These are the first {rowsMax} of {count(cluster.nodes.length)}. <code>quadraft node list</code> lists all.</p>}
    </section>
  );
}
