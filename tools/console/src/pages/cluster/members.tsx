// Changes of the members, as the commands that make them: an operator reads what will be done, and it is in the shell's history.
import { useState } from "preact/hooks";
import { who } from "../../api/session";
import type { Cluster } from "./api";
import { forCluster, forNode, type Command } from "./commands";
import { Copy } from "./copy";

export function Members({ cluster }: { cluster: Cluster }) {
  const silent = cluster.nodes.find((one) => !one.answers);
  const [chosen, setChosen] = useState((silent ?? cluster.nodes[0])?.node);
  const one = cluster.nodes.find(({ node }) => node === chosen) ?? cluster.nodes[0];
  return (
    <section aria-labelledby="members">
      <h2 id="members">Change the members</h2>
      <p class="soft">
        Run these in a shell. Replace the words in capitals with your own values.
        {!cluster.quorum && " Without a quorum the members cannot be changed: start the missing nodes first."}
        {who.value?.rights && !who.value.rights.includes("operate") && " You lack the right operate, which they need."}
      </p>
      <Commands commands={forCluster(cluster)} />
      <div class="row of">
        <label for="member">What to do with</label>
        <select id="member" value={one?.node} onChange={(event) => setChosen(Number(event.currentTarget.value))}>
          {cluster.nodes.map(({ node, answers }) => <option key={node} value={node}>node {node}{answers ? "" : ", which does not answer"}</option>)}
        </select>
      </div>
      {one && <Commands commands={forNode(one, cluster)} />}
    </section>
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
