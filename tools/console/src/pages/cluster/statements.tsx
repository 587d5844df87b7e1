// What each shape of query has cost on all nodes, as `quadraft queries shapes` lists it.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { send } from "../../api/http";
import { useStoredPrefixes } from "../../api/prefixes";
import type * as api from "../../api/types";
import { ActionButton, changes, type Action } from "../../ui/action";
import { bytes, count, duration } from "../../ui/format";
import { shorten, shortenAll } from "../../ui/prefixes";
import { PolledSection } from "./polled_section";
import { QueryText } from "./queries";
import { Cell, Row, Table } from "./table";
import { nodes } from "./text";

const everyMs = 10_000;
const rowsMax = 20;
const orders = [["time", "total time"], ["calls", "calls"], ["errors", "errors"]] as const;
// The node counts these only for users who may read every graph.
const dataOrders = [["rows", "rows"], ["moved", "bytes between nodes"], ["spilled", "bytes on disk"]] as const;

const time = (us: number): string => (us < 10_000 ? `${(us / 1000).toFixed(1)} ms` : duration(us / 1000));
const known = (value: number | undefined, format: (value: number) => string): string => (value === undefined ? "–" : format(value));
const figures: [title: string, text: (counts: api.ShapeCounts) => string][] = [
  ["Calls", ({ calls }) => count(calls)],
  ["Errors", ({ errors }) => count(errors)],
  ["Total time", (counts) => time(counts.time_us)],
  ["Mean", (counts) => time(counts.time_us / Math.max(1, counts.calls))],
  ["Longest", (counts) => time(counts.max_time_us)],
  ["Rows", ({ rows }) => known(rows, count)],
  ["Between nodes", (counts) => known(counts.moved_bytes, bytes)],
  ["On disk", (counts) => known(counts.spilled_bytes, bytes)],
];
const columns = [{ title: "Statement" }, ...figures.map(([title]) => ({ title, number: true }))];
const missingIn = ({ missing }: api.ShapesReset): string => nodes(missing.map(({ node }) => node));

const reset: Action = {
  verb: "Reset",
  title: "Reset the statistics of statements",
  preview: () => ({ effects: ["All nodes forget their counts, which the planner of partitions also uses."] }),
  run: async () => {
    const answer = (await (await send("DELETE", "/queries/shapes")).json()) as api.ShapesReset;
    return answer.missing.length === 0 ? "The statistics were reset." : `The statistics were reset, except on ${missingIn(answer)}, which did not answer.`;
  },
};

const predicateFigures = figures.filter(([title]) => ["Calls", "Total time", "Between nodes"].includes(title));
const predicateColumns = [{ title: "Predicate" }, ...predicateFigures.map(([title]) => ({ title, number: true })), { title: "Key index" }];

function Predicates({ costs }: { costs: api.PredicateCost[] }): JSX.Element {
  return (
    <Table label="Predicates of these statements" columns={predicateColumns}>
      {costs.map(({ predicate, counts, key_index: index }) => (
        <Row key={predicate}>
          <Cell wide><code class="breaks" title={predicate}>{shorten(predicate)}</code></Cell>
          {predicateFigures.map(([title, text]) => <Cell key={title} title={title} number>{text(counts)}</Cell>)}
          <Cell title="Key index">{index === "advised" ? <span class="attention">would pay</span> : (index ?? "–")}</Cell>
        </Row>
      ))}
    </Table>
  );
}

export function Statements(): JSX.Element {
  useStoredPrefixes();
  const [order, setOrder] = useState("time");
  const show = (page: api.QueryShapes): JSX.Element => (
    <>
      {page.missing.length > 0 && <p class="attention">The counts lack the queries of {missingIn(page)}.</p>}
      {page.shapes.length === 0 ? <p class="soft">No query has been counted yet.</p> : (
        <>
          <div class="row">
            <label>
              Order by{" "}
              <select value={order} onChange={(event) => setOrder(event.currentTarget.value)}>
                {[...orders, ...(page.total.rows === undefined ? [] : dataOrders)].map(([value, text]) => <option key={value} value={value}>{text}</option>)}
              </select>
            </label>
            <ActionButton needs="operate" action={reset} />
          </div>
          <Table label="Statements" columns={columns}>
            {page.shapes.map(({ id, shape, truncated, counts }) => (
              <Row key={id}>
                <Cell wide><QueryText text={`${shortenAll(shape ?? id)}${truncated ? " …" : ""}`} /></Cell>
                {figures.map(([title, text]) => <Cell key={title} title={title} number>{text(counts)}</Cell>)}
              </Row>
            ))}
          </Table>
          <p class="soft">
            Queries that differ only in variable names and constants count as one statement. The list has the first {rowsMax} of all datasets.
            {page.approximate && " It may omit a costlier one."}
          </p>
          {page.predicates?.length ? <Predicates costs={page.predicates} /> : null}
        </>
      )}
    </>
  );
  const path = `/queries/shapes?sort=${order}&limit=${rowsMax}`;
  return <PolledSection id="statements" title="Statements of all nodes" path={path} needs="operate" everyMs={everyMs} version={changes.value} show={show} />;
}
