// Shows the values of one graph that different sites have written for one subject and predicate.
import { useEffect, useRef, useState } from "preact/hooks";
import { getJson } from "../../api/http";
import type * as api from "../../api/types";
import { changes } from "../../ui/action";
import { count } from "../../ui/format";
import type { Polled } from "../../ui/poll";
import { shortenAll } from "../../ui/prefixes";
import { Missing, Waiting } from "./missing";
import { Cell, Row, Table } from "./table";

const conflictsMax = 200;
const columns = [{ title: "Subject" }, { title: "Predicate" }, { title: "Values" }];

// The node scans the graph for this list, so it is asked for only once, and again after a sync.
export function Conflicts({ graph }: { graph: string }) {
  const [{ value, error }, setAnswer] = useState<Polled<api.MergeConflicts>>({ value: undefined, error: undefined });
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => heading.current?.focus(), []);
  useEffect(() => {
    const ended = new AbortController();
    const query = new URLSearchParams({ graph, limit: String(conflictsMax) });
    getJson<api.MergeConflicts>(`/merges/conflicts?${query}`, { signal: ended.signal }).then(
      (list) => setAnswer({ value: list, error: undefined }),
      (failure: unknown) => ended.signal.aborted || setAnswer({ value: undefined, error: failure }),
    );
    return () => ended.abort();
  }, [graph, changes.value]);
  return (
    <section aria-labelledby="conflicts">
      <h2 id="conflicts" class="breaks" tabIndex={-1} ref={heading}>Conflicts of {graph}</h2>
      {error ? <Missing what="conflicts" error={error} /> : value === undefined ? <Waiting /> : <List {...value} />}
    </section>
  );
}

function List({ total, conflicts }: api.MergeConflicts) {
  if (total === 0) return <p class="soft">There is no conflict.</p>;
  return (
    <>
      <Table label="Conflicts" columns={columns}>
        {conflicts.map(({ subject, predicate, values }) => (
          <Row key={`${subject} ${predicate}`}>
            <Cell title="Subject" wide><code class="breaks" title={subject}>{shortenAll(subject)}</code></Cell>
            <Cell title="Predicate" wide><code class="breaks" title={predicate}>{shortenAll(predicate)}</code></Cell>
            <Cell title="Values" wide>
              <div>
                {values.map(({ object, site, shown }) => (
                  <div key={`${site} ${object}`}>
                    <code class="breaks" title={object}>{object.startsWith('"') ? object : shortenAll(object)}</code> <small class="soft">from site {site}{!shown && ", hidden by a later value"}</small>
                  </div>
                ))}
              </div>
            </Cell>
          </Row>
        ))}
      </Table>
      <p class="soft">
        {total > conflicts.length && `These are ${count(conflicts.length)} of ${count(total)} conflicts. `}
        To resolve one, delete its values and insert the right ones.
      </p>
    </>
  );
}
