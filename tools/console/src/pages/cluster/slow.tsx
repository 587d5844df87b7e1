// The slowest queries of the last hour, with the plans by which they ran.
import type * as api from "../../api/types";
import { bytes, count, duration } from "../../ui/format";
import type { Queries } from "./api";
import { Unanswered } from "./missing";
import { PolledSection } from "./polled_section";
import { clock } from "./text";

function show(page: Queries<api.SlowQuery>) {
  return (
    <>
      <Unanswered page={page} />
      {page.queries.length === 0 ? <p class="soft">No query was slow.</p>
        : <ol class="slow">{keyed(page.queries).map(([key, one]) => <li key={key}><One one={one} /></li>)}</ol>}
      {page.omitted > 0 && <p class="soft">{count(page.omitted)} faster ones are not listed.</p>}
    </>
  );
}

export function Slow() {
  return <PolledSection id="slow" title="Slowest in the last hour on all nodes" path="/cluster/queries/slow?limit=30" needs="operate" everyMs={10_000} show={show} />;
}

// Answers have no ids, and what somebody has opened has to stay open when others come before it.
function keyed(queries: api.SlowQuery[]): [string, api.SlowQuery][] {
  const seen = new Map<string, number>();
  return queries.map((one) => {
    const key = `${one.node} ${one.ended} ${one.ms} ${one.query}`;
    const times = (seen.get(key) ?? 0) + 1;
    seen.set(key, times);
    return [`${key} ${times}`, one];
  });
}

function One({ one }: { one: api.SlowQuery }) {
  const facts = [
    `ended on node ${one.node} at ${clock(one.ended)}`,
    one.rows !== undefined && `${count(one.rows)} ${one.rows === 1 ? "row" : "rows"}`,
    one.memory_bytes !== undefined && `${bytes(one.memory_bytes)} of memory`,
    !!one.spilled_bytes && `${bytes(one.spilled_bytes)} on disk`,
  ].filter(Boolean);
  return (
    <details>
      <summary>
        <b>{duration(one.ms)}</b>
        <span class="what">
          <code>{one.query.replace(/\s+/g, " ").trim().slice(0, 300)}</code>
          <small>{facts.join(", ")}{one.outcome && one.outcome !== "ok" && <span class="attention">, {one.outcome}</span>}</small>
        </span>
      </summary>
      <pre tabIndex={0} aria-label="Query">{one.query}</pre>
      {one.plan ? <pre tabIndex={0} aria-label="Plan">{one.plan}</pre> : <p class="soft">{one.rows === undefined ? "Plans are shown to users who may read every graph." : "Its plan was not kept."}</p>}
    </details>
  );
}
