// Lists the mergeable graphs with the lag of their peers and visitors, and runs rounds on request.
import { send } from "../../api/http";
import { useStoredPrefixes } from "../../api/prefixes";
import type * as api from "../../api/types";
import { linkTo } from "../../router";
import { ActionButton, changes, type Action } from "../../ui/action";
import { count, duration } from "../../ui/format";
import { Sentences } from "../../ui/notice";
import { shorten } from "../../ui/prefixes";
import { Conflicts } from "./merging_conflicts";
import { PolledSection } from "./polled_section";
import { Cell, Row, Table } from "./table";
import { age, capital } from "./text";

const everyMs = 2000;
const visitorsMax = 200;

// `conflictsOf` names the graph whose conflicts the user has asked for.
export function Merging({ conflictsOf }: { conflictsOf: string | undefined }) {
  useStoredPrefixes();
  return (
    <>
      {conflictsOf && <Conflicts key={conflictsOf} graph={conflictsOf} />}
      <PolledSection id="merges" title="Mergeable graphs" path="/merges" everyMs={everyMs} version={changes.value} show={graphs} />
    </>
  );
}

function graphs(listed: api.MergeableGraph[]) {
  if (listed.length === 0) return <p class="soft">There is no mergeable graph. <code>quadraft merge create</code> makes one.</p>;
  return (
    <>
      <p class="soft">Other sites see the changes of these graphs only after a round. Within this site they are strictly serializable, like all others.</p>
      {listed.map((graph) => <Graph key={graph.graph} graph={graph} />)}
    </>
  );
}

function Graph({ graph }: { graph: api.MergeableGraph }) {
  const { graph: iri, state, reason, peers, visitors } = graph;
  const policies = (["last", "sum"] as const).filter((policy) => graph[policy].length > 0);
  return (
    <section aria-label={iri} class="merged">
      <div class="row">
        <h3 class="breaks">{iri}</h3>
        {peers.length > 0 && <ActionButton needs="operate" action={sync(graph)} />}
        <a href={linkTo("cluster", { part: "merging", conflicts: iri })} aria-label={`Conflicts of ${iri}`}>Conflicts</a>
      </div>
      <p class={state === "active" ? undefined : "attention"}>
        The graph is {state}. {reason && <Sentences text={capital(reason)} />}
      </p>
      <dl class="facts">
        <div><dt>This site</dt><dd><code>{graph.site}</code></dd></div>
        <div><dt>Sites that it has heard of</dt><dd>{count(graph.sites)}</dd></div>
        {policies.map((policy) => (
          <div key={policy}><dt>Policy {policy}</dt><dd>{graph[policy].map((predicate) => shorten(predicate)).join(", ")}</dd></div>
        ))}
      </dl>
      {peers.length > 0 && <Peers graph={iri} peers={peers} />}
      {visitors.length > 0 && <Visitors graph={iri} visitors={visitors} />}
      {peers.length + visitors.length === 0 && <p class="soft">It has no peer and no visitor that you may see. <code>quadraft merge join</code> adds a peer.</p>}
    </section>
  );
}

const ago = (seconds: number | undefined): string => (seconds === undefined ? "never" : `${age(seconds)} ago`);
const lag = (seconds: number | undefined): string => (seconds === undefined ? "–" : age(seconds));
const timeColumns = [{ title: "Pulled", number: true }, { title: "Pushed", number: true }, { title: "Lag", number: true }];
const peerColumns = [{ title: "Peer" }, { title: "Rounds" }, ...timeColumns, { title: "Last error" }];

function Peers({ graph, peers }: { graph: string; peers: api.MergePeer[] }) {
  return (
    <Table label={`Peers of ${graph}`} columns={peerColumns}>
      {peers.map((one) => (
        <Row key={one.url} marked={!!one.error}>
          <Cell title="Peer" wide><code class="breaks">{one.url}</code></Cell>
          <Cell title="Rounds">{one.every_seconds > 0 ? `every ${duration(one.every_seconds * 1000)}` : "by hand"}</Cell>
          <Cell title="Pulled" number>{ago(one.pulled_seconds_ago)}</Cell>
          <Cell title="Pushed" number>{one.pull_only ? "pull only" : ago(one.pushed_seconds_ago)}</Cell>
          <Cell title="Lag" number>{lag(one.lag_seconds)}</Cell>
          <Cell title="Last error" wide>{one.error ? <span class="attention breaks">{one.error}</span> : "–"}</Cell>
        </Row>
      ))}
    </Table>
  );
}

const visitorColumns = [{ title: "Visitor" }, { title: "User" }, ...timeColumns];

function Visitors({ graph, visitors }: { graph: string; visitors: api.MergeVisitor[] }) {
  const shown = [...visitors].sort((a, b) => (b.lag_seconds ?? 0) - (a.lag_seconds ?? 0)).slice(0, visitorsMax);
  return (
    <>
      <Table label={`Visitors of ${graph}`} columns={visitorColumns}>
        {shown.map((one) => (
          <Row key={one.site}>
            <Cell title="Visitor" wide><code>{one.site}</code></Cell>
            <Cell title="User"><span class="breaks">{one.user || "–"}</span></Cell>
            <Cell title="Pulled" number>{ago(one.pulled_seconds_ago)}</Cell>
            <Cell title="Pushed" number>{ago(one.pushed_seconds_ago)}</Cell>
            <Cell title="Lag" number>{lag(one.lag_seconds)}</Cell>
          </Row>
        ))}
      </Table>
      {visitors.length > shown.length && <p class="soft">These are the {count(shown.length)} of {count(visitors.length)} visitors with the largest lag.</p>}
    </>
  );
}

function sync({ graph, state, peers }: api.MergeableGraph): Action {
  return {
    verb: "Sync",
    title: `Sync ${graph}`,
    preview: () => ({
      effects: peers.map(({ url, pull_only }) => `This site fetches the changes of ${url}${pull_only ? "" : ", and sends its own"}.`),
      warnings: state === "paused" ? ["This site was restored. Its timed rounds start again, so do not sync a copy that is meant for tests."] : [],
    }),
    async run() {
      const answer = await send("POST", "/merges/sync", { headers: { "content-type": "application/json" }, body: JSON.stringify({ graph }) });
      const { ok, rounds } = (await answer.json()) as api.MergeRounds;
      const told = rounds.map(roundText).join("\n");
      if (!ok) throw new Error(told);
      return told;
    },
  };
}

function roundText({ direction, peer, inserted, deleted, error }: api.MergeRound): string {
  const round = direction === "pull" ? `The pull from ${peer}` : `The push to ${peer}`;
  return error ? `${round} has failed: ${error}` : `${round} has inserted ${count(inserted)} and deleted ${count(deleted)}.`;
}
