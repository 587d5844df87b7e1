// Drains and decommissions nodes. The other changes of the members need a shell, so it has their commands.
import { useState } from "preact/hooks";
import { who } from "../../api/session";
import { ActionButton } from "../../ui/action";
import type { Cluster, ClusterNode, PlacedNode } from "./api";
import { forCluster, forNode, type Command } from "./commands";
import { Copy } from "./copy";
import { decommission, drain, recommission, undrain } from "./placement_actions";
import { consoleAt } from "./text";

export function Members({ cluster, placed }: { cluster: Cluster; placed: PlacedNode[] | undefined }) {
  const silent = cluster.nodes.find((one) => !one.answers);
  const [chosen, setChosen] = useState(silent?.node ?? cluster.node);
  const one = cluster.nodes.find(({ node }) => node === chosen) ?? cluster.nodes[0];
  return (
    <section aria-labelledby="members">
      <h2 id="members">Change the members</h2>
      <p class="soft">
        Run these in a shell. Replace the words in capitals with your own values.
        {!cluster.quorum && " Without a quorum the members cannot be changed: start the missing nodes first."}
        {who.value?.rights && !who.value.rights.includes("operate") && " You lack the right operate, which they need."}
      </p>
      <Commands commands={forCluster(cluster, !!placed?.some(({ zone }) => zone !== ""))} />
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

// Only a node itself can be asked to drain, so another node has a link to its own console.
function NodeButtons({ one, cluster, placed }: { one: ClusterNode; cluster: Cluster; placed: PlacedNode | undefined }) {
  const { node } = one;
  const there = node !== cluster.node && one.answers && consoleAt(one.http, "#/cluster?part=members");
  return (
    <>
      {node === cluster.node && <ActionButton needs="operate" action={one.draining ? undrain(node) : drain(node)} />}
      {placed && <ActionButton needs="operate" action={placed.decommissioning ? recommission(node) : decommission(node)} />}
      {there && <a href={there}>{one.draining ? "Undrain" : "Drain"} it in its own console</a>}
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
