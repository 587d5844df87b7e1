// Adds, drains and removes nodes. It also has the commands for all changes of the members.
import { useState } from "preact/hooks";
import { who } from "../../api/session";
import type * as api from "../../api/types";
import { linkTo } from "../../router";
import { ActionButton } from "../../ui/action";
import type { Cluster } from "./api";
import { forCluster, forNode, type Command } from "./commands";
import { Copy } from "./copy";
import { addNode, drain, promote, remove, undrain } from "./member_actions";
import { decommission, recommission } from "./placement_actions";
import { consoleAt } from "./text";

export function Members({ cluster, placed }: { cluster: Cluster; placed: api.PlacedNode[] | undefined }) {
  const silent = cluster.nodes.find((one) => !one.answers);
  const [chosen, setChosen] = useState(silent?.node ?? cluster.node);
  const one = cluster.nodes.find(({ node }) => node === chosen) ?? cluster.nodes[0];
  return (
    <section aria-labelledby="members">
      <div class="row">
        <h2 id="members">Change the members</h2>
        <ActionButton needs="operate" action={addNode(cluster)} />
        <LeaderLink cluster={cluster} />
      </div>
      <p class="soft">
        The commands are for a shell. Replace the words in capitals with your own values.
        {!cluster.quorum && " Without a quorum the members cannot be changed: start the missing nodes first."}
        {who.value?.rights && !who.value.rights.includes("operate") && " You lack the right operate, which they need."}
      </p>
      <Commands commands={forCluster(cluster, placed ?? [])} />
      <div class="row of">
        <label for="member">What to do with</label>
        <select id="member" value={one?.node} onChange={(event) => setChosen(Number(event.currentTarget.value))}>
          {cluster.nodes.map(({ node, answers }) => <option key={node} value={node}>node {node}{answers ? "" : ", which does not answer"}</option>)}
        </select>
        {one && <NodeButtons one={one} cluster={cluster} placed={placed?.find(({ node }) => node === one.node)} />}
      </div>
      {one && <Commands commands={forNode(one, cluster)} />}
    </section>
  );
}

function LeaderLink({ cluster }: { cluster: Cluster }) {
  const leader = cluster.nodes.find(({ node }) => node === cluster.leader && node !== cluster.node);
  const there = !cluster.elastic && consoleAt(leader?.http, "#/cluster?part=members");
  return there ? <a href={there}>Add and remove nodes in the leader's console</a> : null;
}

function NodeButtons({ one, cluster, placed }: { one: api.ClusterNode; cluster: Cluster; placed: api.PlacedNode | undefined }) {
  const { node } = one;
  return (
    <>
      {one.answers && <ActionButton needs="operate" action={one.draining ? undrain(node) : drain(node)} />}
      {placed && <ActionButton needs="operate" action={placed.decommissioning ? recommission(node) : decommission(node)} />}
      {!cluster.elastic && one.votes === false && <ActionButton needs="operate" action={promote(cluster, node)} />}
      {!cluster.elastic && cluster.nodes.length > 1 && <ActionButton needs="operate" action={remove(cluster, node)} />}
      {one.answers && <a href={linkTo("cluster", { part: "log", node: String(node) })}>Its log</a>}
    </>
  );
}

function Commands({ commands }: { commands: Command[] }) {
  return (
    <ul class="commands">
      {commands.map(({ what, text, note }) => (
        <li key={what}>
          <div><span>{what}</span>{note && <small class="soft"> {note}</small>}</div>
          <div class="line">
            <pre tabIndex={0}>{text}</pre>
            <Copy text={text} what={what} />
          </div>
        </li>
      ))}
    </ul>
  );
}
