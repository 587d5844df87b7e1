// The first thing on the page: whether all is well, else what to look at first.
import type { Polled } from "../../ui/poll";
import { messageOf } from "../../ui/notice";
import { ApiError } from "../../api/http";
import type * as api from "../../api/types";
import type { Cluster, Placement } from "./api";
import { allIsWell, findings, type Finding } from "./findings";
import { clock, consoleAt } from "./text";

export interface Seen {
  cluster: Cluster;
  at: number; // Seconds since 1970, by this machine's clock.
}

export function Verdict({ seen, shards, alerts, placement }: { seen: Polled<Seen>; shards: number | undefined; alerts: api.Alert[]; placement: Placement | undefined }) {
  const { value, error } = seen;
  if (!value && !error) return <p class="waiting" role="status">Asking the node…</p>;
  if (!value) return <Said first={{ level: "bad", what: "The state of the cluster is unknown.", next: messageOf(error) }} />;
  if (error) return <Silent seen={value} error={error} />;
  const found = findings(value.cluster, value.at, shards, alerts, placement);
  const first = found[0];
  if (!first || first.level === "note") return <Said first={{ level: "good", what: allIsWell(value.cluster, shards) }} more={found} />;
  return <Said first={first} more={found.slice(1)} />;
}

function Said({ first, more = [] }: { first: Omit<Finding, "level"> & { level: string }; more?: Finding[] }) {
  return (
    <section class={`verdict ${first.level}`} aria-label="State of the cluster">
      <div role="status">
        <p class="first">{first.what}</p>
        {first.next && <p>{first.next}</p>}
      </div>
      {more.length > 0 && (
        <ul>
          {more.map(({ level, what, next }) => (
            <li key={what} class={level}><span>{what}</span> {next}</li>
          ))}
        </ul>
      )}
    </section>
  );
}

// The node that serves the page has gone. The others have the same page.
function Silent({ seen, error }: { seen: Seen; error: unknown }) {
  const { cluster, at } = seen;
  const gone = !(error instanceof ApiError) || error.status === 0;
  const others = cluster.nodes.flatMap(({ node, http, answers }) => {
    const address = node !== cluster.node && answers && consoleAt(http, "#/cluster");
    return address ? [{ node, address }] : [];
  });
  return (
    <section class="verdict bad" aria-label="State of the cluster">
      <div role="status">
        <p class="first">{gone ? `Node ${cluster.node}, which serves this page, does not answer.` : "This node cannot report the state of the cluster."}</p>
        <p>
          {gone ? "" : `${messageOf(error)} `}This page shows the state as of {clock(at)}.
          {others.length > 0 && <> See the current state at {others.map(({ node, address }, i) => <>{i > 0 && " or "}<a key={node} href={address}>node {node}</a></>)}.</>}
        </p>
      </div>
    </section>
  );
}
